"""Reads tests/affected.txt, which says which areas a changed file affects."""

from collections.abc import Iterable
from dataclasses import dataclass
from fnmatch import fnmatchcase

from runner.errors import UsageError
from runner.paths import TESTS
from runner.tiers import GATE, Suite, read_suites


@dataclass(frozen=True)
class Rule:
    pattern: str
    areas: frozenset[str]


class AffectedAreas:
    def __init__(self, text: str, suites: list[Suite]) -> None:
        self._every_area = frozenset(suite.area for suite in suites)
        self._words = {"none": set[str](), "all": set(self._every_area)}
        self._words |= {area: {area} for area in self._every_area}
        for suite in suites:
            self._words.setdefault(suite.project, set()).add(suite.area)
        lines = [(number, line.split()) for number, line in enumerate(text.splitlines(), 1)]
        self._rules: list[Rule] = []
        for number, words in lines:
            match words:
                case [first, *_] if first.startswith("#"):
                    pass
                case [group, "=", *names]:
                    self._words[group] = set(self._areas(number, names))
                case [pattern, *names]:
                    self._rules.append(Rule(pattern, self._areas(number, names)))

    @staticmethod
    def read() -> "AffectedAreas":
        return AffectedAreas((TESTS / "affected.txt").read_text(encoding="utf8"), read_suites())

    def rule_for(self, path: str) -> Rule | None:
        return next((rule for rule in self._rules if fnmatchcase(path, rule.pattern)), None)

    def of(self, path: str) -> frozenset[str]:
        """Every path affects the gate, and an unknown path affects every area."""
        rule = self.rule_for(path)
        return (rule.areas if rule else self._every_area) | {GATE}

    def reasons(self, paths: Iterable[str]) -> dict[str, str]:
        """Returns the areas that the paths affect, each with a phrase that names a responsible path."""
        by_area: dict[str, list[str]] = {}
        # Unknown paths come first, because a new row in the table may avoid the run.
        for path in sorted(paths, key=lambda path: (self.rule_for(path) is not None, path)):
            for area in self.of(path):
                by_area.setdefault(area, []).append(path)
        return {area: self._reason(causes) for area, causes in by_area.items()}

    def _reason(self, paths: list[str]) -> str:
        unknown = "" if self.rule_for(paths[0]) else " (not in tests/affected.txt)"
        others = f" and {len(paths) - 1} more" if len(paths) > 1 else ""
        return f"{paths[0]}{unknown}{others} changed"

    def _areas(self, number: int, names: list[str]) -> frozenset[str]:
        if not names:
            raise UsageError(f"tests/affected.txt:{number}: The row names no area. Write 'none' for the gate alone.")
        areas: set[str] = set()
        for name in names:
            named = self._words.get(name.removeprefix("-"))
            if named is None:
                raise UsageError(f"tests/affected.txt:{number}: '{name}' is no area, project or group.")
            areas = areas - named if name.startswith("-") else areas | named
        return frozenset(areas)
