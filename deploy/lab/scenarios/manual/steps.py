"""Scripts that type the manual's commands: how they are read, and whether they and the pages have the same commands. Used by manual.
A step begins with its hosts (`1`; `123` side by side; `0` for this machine, in the source's folder):

    1$ COMMAND          a command of a page, to the letter
    1& COMMAND          one that does not end: it runs until it says what it must, and on through the next step
    1: SHELL            what a page says in words, or a look at what a command did; it must end with 0
    1? SHELL            the same, tried until it does
    1= NAME SHELL       its output stands for NAME from here on
    let TEXT => OTHER   what stands for a placeholder or an example from here on, in this script
    by FILE: COMMAND    a tool of the lab that the test in FILE runs

and indented under a step:

    says PATTERN        of its output. A command has one, or the next step looks at what it did
    exits CODE          where that is not 0
    with TEXT => OTHER  as `let`, for this step
    adds WORDS          behind the command
    into PROGRAM        the command is not for the shell, but for this program
    answers TEXT        typed at a terminal
    takes SECONDS       how long a `?` step may be tried, if that is longer than usual
    | LINE              its standard input
"""
import re
from dataclasses import dataclass, field
from pathlib import Path

from labs import LabError
from scenarios.manual.pages import ROOT, Command

TESTS = ROOT / "tests/Ha.Lab.Tests"
SCRIPTS = TESTS / "manual"
TYPED = ("$", "&")
# Examples that must not be left in what runs: they are somebody's addresses, or this machine's kernel.
FOREIGN = re.compile(r"sysrq|example\.com|\b(?!10\.88\.0\.|127\.0\.0\.1\b)\d+\.\d+\.\d+\.\d+")


@dataclass
class Step:
    place: str
    hosts: str
    kind: str
    text: str
    notes: dict[str, list[str]] = field(default_factory=dict)

    def noted(self, word: str) -> list[str]:
        return self.notes.get(word, [])

    def fill(self, text: str, values: dict[str, str]) -> str:
        """In one pass, the longest placeholder first, and never a part of a word."""
        values = values | dict(pair(note) for note in self.noted("with"))
        if values:
            names = "|".join(re.escape(name) for name in sorted(values, key=len, reverse=True))
            text = re.sub(rf"(?<!\w)({names})(?!\w)", lambda name: values[name[0]], text)
        if foreign := FOREIGN.search(text):
            raise LabError(f"{self.place}: '{foreign[0]}' is not the lab's; say with `let` what stands for it")
        return text


def pair(text: str) -> tuple[str, str]:
    name, value = text.split(" => ", 1)
    return name, value


def read_script(path: Path) -> list[Step]:
    steps: list[Step] = []
    for number, line in enumerate(path.read_text(encoding="utf8").splitlines(), 1):
        place = f"{path.relative_to(SCRIPTS)}:{number}"
        if match := re.fullmatch(r"(0|[1-5]+)([$&:?=]) (.+)", line) or re.fullmatch(r"()(let) (.+)", line):
            steps.append(Step(place, match[1], match[2], match[3]))
        elif match := re.fullmatch(r"by (\S+): (.+)", line):
            steps.append(Step(place, "", "by", match[2], {"file": [match[1]]}))
        elif steps and (match := re.fullmatch(r" +(says|exits|with|adds|into|answers|takes|\|) (.+)", line)):
            steps[-1].notes.setdefault(match[1], []).append(match[2])
        elif line and not line.startswith("#"):
            raise LabError(f"{place}: this is not a step; deploy/lab/scenarios/manual/steps.py lists them")
    return steps


def step_of(command: Command, steps: list[Step]) -> Step | None:
    """The step that answers for a command; one that only names a command is answered for by any that begins so."""
    same = [step for step in steps if step.kind in (*TYPED, "by") and step.text == command.text]
    longer = [step for step in steps if step.kind in TYPED and not command.is_whole
              and re.match(rf"([A-Z_]+=\S+ )*{re.escape(command.text)} ", step.text)]
    return next(iter(same + longer), None)


def mistakes(commands: list[Command], steps: list[Step]) -> list[str]:
    found = [f"{command.place}: no test runs `{command.text}`; add a step in {SCRIPTS.relative_to(ROOT)}"
             for command in commands if not step_of(command, steps)]
    shown = {command.text for command in commands}
    for step, following in zip(steps, [step.kind for step in steps[1:]] + [""]):
        if step.kind in (*TYPED, "by") and step.text not in shown:
            found.append(f"{step.place}: no page shows `{step.text}`; write it as its page does, or take it out")
        if step.kind in TYPED and not step.noted("says") and following not in (":", "?"):
            found.append(f"{step.place}: nothing judges `{step.text}`; add `says`, or a look at what it did")
        for file in step.noted("file"):
            tool = re.sub(r"^\S+ (--engine \w+ )?", "", step.text).split()[0]
            source = (TESTS / file).read_text(encoding="utf8")
            if script := re.match(r"deploy/lab/(\w+)", step.text):
                if f'"{script[1]}"' not in source:
                    found.append(f"{step.place}: {file} does not run `{script[0]}`")
            elif not re.search(rf'Lab\.Tool\("{tool}"|Lab\.{tool.title()}\(', source):
                found.append(f"{step.place}: {file} does not run `lab {tool}`")
            if (engine := re.search(r"--engine (\w+)", step.text)) and f"Engine.{engine[1].title()}" not in source:
                found.append(f"{step.place}: {file} does not run on the engine {engine[1]}")
    return found
