"""Reads tests/tiers.txt, and turns its rows into test filters."""

from dataclasses import dataclass

from runner.paths import TESTS

LAB_PROJECT = "Ha.Lab.Tests"
# Selection, sharding and timing treat the tiers unit and gate together as one more area.
GATE = "gate"
# ./test full leaves these areas out. They run by name, or when --changed finds a change to their own code.
ON_DEMAND = ("rivals",)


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
        return self.tier.removeprefix("full/") if self.tier.startswith("full/") else GATE


def read_suites() -> list[Suite]:
    lines = (TESTS / "tiers.txt").read_text(encoding="utf8").splitlines()
    rows = [line.split() for line in lines if line and not line.startswith("#")]
    suites = []
    for tier, project, *default in rows:
        others = [f"Tier!={row[0]}" for row in rows if row[1] == project and row[0] != tier]
        suites.append(Suite(tier, project, "&".join(others) if default else f"Tier={tier}"))
    return [suite for suite in suites if suite.tier != "inner"]


def areas() -> list[str]:
    """The areas of the full tier, in the order in which they run."""
    return list(dict.fromkeys(suite.area for suite in read_suites() if suite.area != GATE))
