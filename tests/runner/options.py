"""Parses the arguments of ./test full and ./test release."""

import re
from dataclasses import dataclass
from pathlib import Path

from runner.errors import UsageError
from runner.jobs import DEFAULT_SLOTS, MOST_SLOTS

FLAGS = ("--list", "--no-gate", "--resume", "--retry-failed")
VALUES = {"--changed": "a commit", "--shard": "I/N, such as 1/4", "--package": "a file", "--slots": "a number"}


@dataclass(frozen=True)
class Shard:
    number: int
    count: int


@dataclass(frozen=True)
class FullOptions:
    area: str | None = None
    changed: str | None = None
    shard: Shard | None = None
    package: Path | None = None
    has_gate: bool = True
    lists: bool = False
    resumes: bool = False
    retries_failed: bool = False
    is_release: bool = False
    slots: int = DEFAULT_SLOTS


def parse_full(arguments: list[str], areas: list[str], is_release: bool = False) -> FullOptions:
    given = _split(arguments)
    area = given.get("AREA")
    if area is not None and area not in areas:
        raise UsageError(f"Unknown area '{area}'. The areas are: {', '.join(areas)}.")
    for option in ("--changed", "--shard", "--no-gate"):
        if area and option in given:
            raise UsageError(f"{option} selects among all areas, so it cannot be used with the area '{area}'.")
    if "--retry-failed" in given and "--resume" not in given:
        raise UsageError("--retry-failed needs --resume.")
    return FullOptions(
        area=area,
        changed=given.get("--changed"),
        shard=_shard(given["--shard"]) if "--shard" in given else None,
        package=_package(given["--package"]) if "--package" in given else None,
        has_gate=not area and "--no-gate" not in given,
        lists="--list" in given,
        resumes="--resume" in given,
        retries_failed="--retry-failed" in given,
        is_release=is_release,
        slots=_slots(given["--slots"]) if "--slots" in given else DEFAULT_SLOTS,
    )


def _split(arguments: list[str]) -> dict[str, str]:
    given: dict[str, str] = {}
    words = iter(arguments)
    for word in words:
        name, equals, value = word.partition("=")
        if name in VALUES:
            value = value if equals else next(words, "")
            if not value or value.startswith("-"):
                raise UsageError(f"{name} needs {VALUES[name]}.")
        elif not word.startswith("-"):
            name, value = "AREA", word
        elif word not in FLAGS:
            raise UsageError(f"Unknown option '{word}'. See ./test --help.")
        if name in given:
            raise UsageError(f"Give {name} only once.")
        given[name] = value
    return given


def _shard(text: str) -> Shard:
    match = re.fullmatch(r"([0-9]{1,9})/([0-9]{1,9})", text)
    if not match or not 1 <= int(match[1]) <= int(match[2]):
        raise UsageError(f"--shard needs I/N with I from 1 to N, such as 1/4, not '{text}'.")
    return Shard(int(match[1]), int(match[2]))


def _slots(text: str) -> int:
    if not re.fullmatch(r"[0-9]{1,2}", text) or not 1 <= int(text) <= MOST_SLOTS:
        raise UsageError(f"--slots needs a number from 1 to {MOST_SLOTS}, not '{text}'.")
    return int(text)


def _package(text: str) -> Path:
    file = Path(text)
    if not file.is_file():
        raise UsageError(f"The package {file.absolute()} does not exist. Build one with deploy/package quick.")
    # The lab's scripts find the package by this name.
    if not file.match("ha_*_*.deb"):
        raise UsageError(f"The package must have the name that deploy/package gave it, not '{file.name}'.")
    return file
