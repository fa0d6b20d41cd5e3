"""Which areas a command line selects."""

import unittest

from runner import shards
from runner.errors import UsageError
from runner.options import parse_full
from runner.selection import select
from runner.tiers import Suite
from runner_tests.support import whole

MINUTES = {"gate": 20, "manual": 40, "lab": 10, "soak": 30, "vrrp": 10, "routed": 10, "drbd": 15}
AREAS = list(MINUTES)[1:]
TIERS = {area: f"full/{area}" for area in AREAS} | {"gate": "gate", "drbd": "release/drbd"}
JOBS = [whole(Suite(TIERS[area], "Ha.Lab.Tests", ""), 60 * minutes) for area, minutes in MINUTES.items()]


def chosen(line: str, affected: dict[str, str] | None = None, is_release: bool = False) -> list[str]:
    return select(parse_full(line.split(), AREAS, is_release), JOBS, affected)[0]


class SelectionTests(unittest.TestCase):
    def test_the_release_tier_runs_only_on_demand(self) -> None:
        self.assertEqual(["gate", "manual", "lab", "soak", "vrrp", "routed"], chosen(""))
        self.assertEqual(list(MINUTES), chosen("", is_release=True))
        self.assertEqual(["drbd"], chosen("drbd"))
        self.assertEqual(["gate"], chosen("--changed main", {"drbd": ""}))
        self.assertEqual(["gate", "drbd"], chosen("--changed main", {"drbd": ""}, is_release=True))

    def test_the_gate_runs_even_if_nothing_changed(self) -> None:
        self.assertEqual(["gate"], chosen("--changed main", {}))
        self.assertEqual([], chosen("--changed main --no-gate", {}))

    def test_the_explanation_has_the_reason_and_what_is_left_out(self) -> None:
        _, lines = select(parse_full(["--changed=main"], AREAS), JOBS, {"lab": "up changed", "drbd": ""})
        self.assertIn("lab           10 min  up changed", lines)
        self.assertIn("Not affected: manual, soak, vrrp, routed.", lines)
        self.assertIn("Left to ./test release: drbd.", lines)

    def test_each_area_is_in_exactly_one_shard(self) -> None:
        for affected in (None, {"lab": "", "soak": ""}):
            for count in range(1, 9):
                parts = [chosen(f"--shard {number}/{count}", affected) for number in range(1, count + 1)]
                self.assertCountEqual(chosen("", affected), [area for part in parts for area in part])

    def test_shards_are_balanced(self) -> None:
        totals = [sum(MINUTES[area] for area in chosen(f"--shard {number}/3")) for number in (1, 2, 3)]
        self.assertEqual([40, 40, 40], totals)

    def test_shards_do_not_depend_on_the_order_of_the_table(self) -> None:
        self.assertEqual(shards.assign(MINUTES, 3), shards.assign(dict(reversed(MINUTES.items())), 3))

    def test_a_wrong_command_line_gets_one_error(self) -> None:
        for line, error in {
            "labs": "Unknown area 'labs'",
            "lab soak": "Give AREA only once",
            "--fast": "Unknown option '--fast'",
            "--list=yes": "Unknown option",
            "--changed": "--changed needs a commit",
            "--changed --list": "--changed needs a commit",
            "--shard 0/2": "I from 1 to N",
            "--shard 3/2": "I from 1 to N",
            "--shard 2": "I from 1 to N",
            "--shard 1/2 --shard 2/2": "Give --shard only once",
            "lab --shard 1/2": "cannot be used with the area 'lab'",
            "--slots 0": "from 1 to 24",
            "--retry-failed": "needs --resume",
            "--package missing.deb": "does not exist",
        }.items():
            with self.subTest(line), self.assertRaisesRegex(UsageError, error):
                chosen(line)
