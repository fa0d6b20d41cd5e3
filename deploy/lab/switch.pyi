"""The types of the part of switch.py that type-checked scripts use."""

class Switch:
    agent: str
    fenced: list[str]
    requests: list[tuple[str, str]]
    def __init__(self, name: str, address: str, port: int) -> None: ...
    def end(self) -> None: ...
