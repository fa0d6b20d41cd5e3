"""Which areas a command line selects."""

import unittest

from runner import shards
from runner.errors import UsageError
from runner.options import parse_full
from runner.selection import select

MINUTES = {"gate": 20, "sim": 40, "lab": 10, "drbd": 30, "vrrp": 10, "routed": 10, "rivals": 15}
AREAS = list(MINUTES)[1:]


def chosen(line: str, affected: dict[str, str] | None = None) -> list[str]:
    return select(parse_full(line.split(), AREAS), AREAS, affected, MINUTES)[0]


class SelectionTests(unittest.TestCase):
    def test_rivals_run_only_on_demand(self) -> None:
        self.assertEqual(["gate", "sim", "lab", "drbd", "vrrp", "routed"], chosen(""))
        self.assertEqual(["rivals"], chosen("rivals"))
        self.assertEqual(["gate", "rivals"], chosen("--changed main", {"rivals": ""}))

    def test_the_gate_runs_even_if_nothing_changed(self) -> None:
        self.assertEqual(["gate"], chosen("--changed main", {}))
        self.assertEqual([], chosen("--changed main --no-gate", {}))

    def test_the_explanation_has_the_reason_and_what_is_left_out(self) -> None:
        _, lines = select(parse_full(["--changed=main"], AREAS), AREAS, {"lab": "up changed"}, MINUTES)
        self.assertIn("lab           10 min  up changed", lines)
        self.assertIn("Not affected: sim, drbd, vrrp, routed, rivals.", lines)

    def test_each_area_is_in_exactly_one_shard(self) -> None:
        for affected in (None, {"lab": "", "drbd": ""}):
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
            "lab sim": "Give AREA only once",
            "--fast": "Unknown option '--fast'",
            "--list=yes": "Unknown option",
            "--changed": "--changed needs a commit",
            "--changed --list": "--changed needs a commit",
            "--shard 0/2": "I from 1 to N",
            "--shard 3/2": "I from 1 to N",
            "--shard 2": "I from 1 to N",
            "--shard 1/2 --shard 2/2": "Give --shard only once",
            "lab --shard 1/2": "cannot be used with the area 'lab'",
            "--retry-failed": "needs --resume",
            "--package missing.deb": "does not exist",
        }.items():
            with self.subTest(line), self.assertRaisesRegex(UsageError, error):
                chosen(line)
