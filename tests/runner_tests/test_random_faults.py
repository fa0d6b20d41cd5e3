"""The parts of deploy/lab/random-faults that need no hosts. Each checker must find a planted fault, and no other."""

import re
import sys
import unittest
from dataclasses import replace
from pathlib import Path

sys.path.append(str(Path(__file__).parents[2] / "deploy/lab"))

from randomlab import draw, exclusions, steps
from randomlab.checkers import judge
from randomlab.faults import FAULTS
from randomlab.history import Fencing, History, Injection, Request, Rows, Server, Sighting, Status
from randomlab.layouts import LAYOUTS

RULES = (*exclusions.POINTLESS, *exclusions.KNOWN_ISSUES)
FIRST, RESTARTED, MOVED = Server("d1", 100), Server("d1", 200), Server("d2", 100)


def seen(host: str, start: int, end: int, what: str = "the service") -> list[Sighting]:
    """Returns a sighting for each tenth of 10 s. The host has it from `start` until before `end`."""
    return [Sighting(what, host, at / 10, at / 10 + 0.01, start <= at < end) for at in range(100)]


def injected(name: str, hosts: str, began: float, ended: float) -> Injection:
    return Injection(name, tuple(hosts.split()), FAULTS[name].harm, began, ended, FAULTS[name].tolerated_s)


class CheckerTests(unittest.TestCase):
    def expect(self, checker: str, history: History) -> None:
        self.assertEqual(checker.split(), list(judge(history)))

    def test_two_copies_are_wrong_only_at_the_same_time(self) -> None:
        for checker, other in (
            ("double", seen("d2", 47, 100)),
            ("double", seen("d2", 10, 12)),
            ("", seen("d2", 50, 100)),
            ("", seen("d2", 49, 100)),
            ("", seen("d2", 0, 100, "the virtual IP")),
        ):
            self.expect(checker, History(2, sightings=seen("d1", 0, 50) + other))

    def test_without_fencing_two_copies_are_right_only_during_a_split(self) -> None:
        both = seen("d1", 0, 100) + seen("d2", 50, 100)
        for checker, fault in (
            ("", injected("oneway", "d1 d2", 1, 3)),
            ("", injected("stun", "d1", 0, 9)),
            ("double", injected("stun", "d1", 0, 3)),
            ("double", injected("cut", "d1", 1, 3)),
            ("double", injected("oneway", "d1 d2", 6, 9)),
            ("double", injected("oneway", "d1 d2", -30, -22)),
        ):
            with self.subTest(fault):
                self.expect(checker, History(2, has_fencing=False, injections=[fault], sightings=both))

    def test_a_host_that_was_not_watched_for_a_while_may_have_had_no_copy(self) -> None:
        first = seen("d1", 0, 100)
        self.expect("", History(2, sightings=first[:20] + first[80:] + seen("d2", 40, 60)))

    def test_an_acknowledged_row_must_be_stored_once(self) -> None:
        for checker, stored in (("lost", [1, 3]), ("lost", [1, 2, 2, 3]), ("", [3, 1, 2]), ("", [1, 2, 3, 4])):
            self.expect(checker, History(3, rows=[Rows(frozenset({1, 2, 3}), stored)]))

    def test_a_row_that_only_the_dead_host_had_is_lost(self) -> None:
        self.expect("lost", History(3, rows=[Rows(frozenset({1, 2}), [1]), Rows(frozenset({1, 2}), [1, 2])]))

    def test_a_wait_that_reached_its_limit_is_wrong(self) -> None:
        self.expect("unserved", History(2, unserved="for 300 s"))
        self.expect("unhealthy", History(2, unhealthy="after 300 s"))

    def test_healthy_through_an_outage_is_untrue(self) -> None:
        outage = [Request(at, at + 1, not 10 <= at < 40) for at in range(60)]
        healthy = [Status("d2", at, True) for at in range(0, 60, 2)]
        history = History(2, requests=outage, statuses=healthy)
        self.assertEqual(31, history.outage_s())
        self.expect("untrue", history)
        self.expect("untrue", replace(history, requests=outage[:40]))
        self.expect("", replace(history, statuses=[one._replace(is_healthy=one.at != 24) for one in healthy]))
        self.expect("", replace(history, requests=[*outage[:25], Request(25, 26, True), *outage[26:]]))

    def test_a_host_is_fenced_only_for_a_fault_of_its_own(self) -> None:
        for checker, size, faults in (
            ("fenced", 3, [injected("cut", "d2", 0, 30)]),
            ("fenced", 2, [injected("deaf", "d2", 0, 30)]),
            ("fenced", 3, [injected("cut", "d1", 21, 30)]),
            ("fenced", 3, [injected("kill", "d1", 0, 1)]),
            ("fenced", 3, [injected("stun", "d1", 0, 5)]),
            ("fenced", 3, [injected("kill-daemon", "d1", 18, 40)]),
            ("fenced", 3, [injected("switch", "d1 d2 d3", 0, 30)]),
            ("", 3, [injected("cut", "d1", 0, 30)]),
            ("", 3, [injected("stun", "d1", 0, 9)]),
            ("", 3, [injected("stun", "d1", 0, 4), injected("stun", "d1", 4, 8)]),
            ("", 3, [injected("switch", "d1 d2 d3", 0, 6), injected("stun", "d1", 5, 9)]),
            ("", 2, [injected("switch", "d1 d2", 0, 30)]),
        ):
            with self.subTest(faults):
                self.expect(checker, History(size, injections=faults, fencings=[Fencing("d1", 20)]))

    def test_a_fault_that_must_be_tolerated_leaves_the_service_alone(self) -> None:
        for checker, fault, after in (
            ("disturbed", injected("kill-daemon", "d1", 0, 3), RESTARTED),
            ("disturbed", injected("stun", "d1", 0, 5), MOVED),
            ("", injected("stun", "d1", 0, 5), FIRST),
            ("", injected("stun", "d1", 0, 9), MOVED),
            ("", injected("kill", "d1", 0, 1), RESTARTED),
        ):
            self.expect(checker, History(2, injections=[fault], server_before=FIRST, server_after=after))

    def test_a_move_or_a_drain_alone_moves_the_service(self) -> None:
        for checker, fault, after in (
            ("ignored", injected("move", "d1", 0, 1), FIRST),
            ("ignored", injected("drain", "d1", 0, 9), RESTARTED),
            ("", injected("drain", "d1", 0, 9), MOVED),
            ("", injected("drain", "d2", 0, 9), FIRST),
        ):
            self.expect(checker, History(2, injections=[fault], server_before=FIRST, server_after=after))


def drawn(layout: str, seed: int, rounds: int, faults: tuple[str, ...] = tuple(FAULTS)) -> list[list[steps.Step]]:
    return [draw.draw(LAYOUTS[layout], seed, number, faults, RULES) for number in range(1, rounds + 1)]


class DrawTests(unittest.TestCase):
    def test_a_round_depends_only_on_its_seed_and_number(self) -> None:
        rounds = drawn("pair", 1, 5)
        self.assertEqual(rounds[4], draw.draw(LAYOUTS["pair"], 1, 5, list(FAULTS), RULES))
        self.assertEqual(rounds, drawn("pacemaker", 1, 5))
        self.assertNotEqual(rounds, drawn("pair", 2, 5))

    def test_a_printed_round_is_a_valid_plan(self) -> None:
        for name, layout in LAYOUTS.items():
            for plan in drawn(name, 1, 20):
                self.assertEqual(plan, steps.parse(steps.written(plan)))
                for step in plan:
                    draw.check(layout, step)

    def test_a_wrong_plan_is_refused(self) -> None:
        for plan in ("", "cut", "0:cut:a:-1", "0:flood:a:1", "0:cut:c:1", "0:cut:ab:1", "0:oneway:aa:1"):
            with self.subTest(plan), self.assertRaises(ValueError):
                draw.check(LAYOUTS["pair"], steps.parse(plan)[0])

    def test_faults_that_are_always_excluded_are_refused(self) -> None:
        self.assertRaisesRegex(ValueError, "exclude", drawn, "pair", 1, 1, ("slow-fence",))

    def test_the_rounds_of_the_area_have_every_fault(self) -> None:
        source = (Path(__file__).parents[1] / "Ha.Lab.Tests/RandomFaultTests.cs").read_text(encoding="utf8")
        series = re.findall(r'"([\w-]+)", seed: (\d+), rounds: (\d+)', source)
        self.assertEqual(set(LAYOUTS), {layout for layout, _, _ in series})
        played = {
            step.fault
            for layout, seed, rounds in series
            if layout not in ("pacemaker", "pcmk-unfenced", "pcmk-trio")
            for plan in drawn(layout, int(seed), int(rounds))
            for step in plan
        }
        self.assertEqual(set(), set(FAULTS) - played, "Choose other seeds in RandomFaultTests.cs.")
