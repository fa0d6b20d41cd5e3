"""Finds tests by name in the sources, so that only their projects have to be built."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from runner.paths import TESTS

NAMESPACE = re.compile(r"^namespace ([\w.]+)", re.M)
CLASS = re.compile(r"^((?:\[.*\n)*)public [\w ]*class (\w+)", re.M)
METHOD = re.compile(r"^ +(\[(?:Fact|Theory)\b.*?)^ +public [\w<> ]+ (\w+)\(", re.M | re.S)


@dataclass(frozen=True)
class Test:
    name: str
    needs_lab: bool


def find(project: str, text: str) -> list[Test]:
    """The tests of a project whose full name contains the text, ignoring case."""
    files = [*(TESTS / project).rglob("*.cs"), *(TESTS / "Support").glob("*.cs")]
    sources = [file for file in files if not {"bin", "obj"} & set(file.relative_to(TESTS).parts)]
    return [test for file in sources for test in _tests_in(file) if text.lower() in test.name.lower()]


def _tests_in(file: Path) -> Iterator[Test]:
    source = file.read_text(encoding="utf8")
    namespace = NAMESPACE.search(source)
    classes = list(CLASS.finditer(source))
    for method in METHOD.finditer(source):
        owners = [match for match in classes if match.start() < method.start()]
        if namespace and owners:
            attributes, class_name = owners[-1].groups()
            yield Test(f"{namespace[1]}.{class_name}.{method[2]}", "Need.Lab" in attributes + method[1])
