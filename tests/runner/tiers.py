"""Reads tests/tiers.txt, and turns its rows into test filters."""

from dataclasses import dataclass

from runner.paths import TESTS

LAB_PROJECT = "Ha.Lab.Tests"
# Selection, sharding and timing treat the tiers unit and gate together as one more area.
GATE = "gate"


@dataclass(frozen=True)
class Suite:
    """The tests of one project that belong to one tier."""

    tier: str
    project: str
    filter: str

    @property
    def name(self) -> str:
        return f"{self.tier} {self.project}"

    @property
    def area(self) -> str:
        return self.tier.partition("/")[2] or GATE

    @property
    def is_release(self) -> bool:
        return self.tier.startswith("release/")


def read_suites() -> list[Suite]:
    lines = (TESTS / "tiers.txt").read_text(encoding="utf8").splitlines()
    rows = [line.split() for line in lines if line and not line.startswith("#")]
    suites = []
    for tier, project, *default in rows:
        others = [f"Tier!={row[0]}" for row in rows if row[1] == project and row[0] != tier]
        suites.append(Suite(tier, project, "&".join(others) if default else f"Tier={tier}"))
    return [suite for suite in suites if suite.tier != "inner"]


def areas(suites: list[Suite]) -> list[str]:
    """The areas of these suites without the gate, in the order of the table."""
    return list(dict.fromkeys(suite.area for suite in suites if suite.area != GATE))
