"""A round is a list of steps. A step is written GAP:FAULT:ROLES:SECONDS, such as 4:oneway:ab:20."""

from typing import NamedTuple

# The host that served when the round began, and the others in order.
ROLES = "abc"
# The host that serves when the step begins.
NOW = "n"


class Step(NamedTuple):
    """It begins gap_s after the previous step has begun, and its fault lasts for `seconds`."""

    gap_s: int
    fault: str
    roles: str
    seconds: int

    def __str__(self) -> str:
        return ":".join(map(str, self))


def parse(text: str) -> list[Step]:
    steps = []
    for word in text.split() or [""]:
        match word.split(":"):
            case [gap, fault, roles, seconds] if gap.isdecimal() and seconds.isdecimal():
                steps.append(Step(int(gap), fault, roles, int(seconds)))
            case _:
                raise ValueError(f"'{word}' is not a step. Write GAP:FAULT:ROLES:SECONDS, such as 0:cut:a:10.")
    return steps


def written(steps: list[Step]) -> str:
    return " ".join(map(str, steps))
