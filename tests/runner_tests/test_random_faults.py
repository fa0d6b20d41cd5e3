"""The parts of deploy/lab/random-faults that need no hosts. Each checker must find a planted fault, and no other."""

import re
import sys
import unittest
from dataclasses import replace
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).parents[2] / "deploy/lab"))

from scenarios.randomlab import draw, exclusions, steps
from scenarios.randomlab.bounds import WAITS
from scenarios.randomlab.checkers import judge
from scenarios.randomlab.faults import FAULTS
from scenarios.randomlab.history import (
    PRIMARY,
    Death,
    Fencing,
    History,
    Injection,
    Request,
    Rows,
    Server,
    Sighting,
    Status,
)
from scenarios.randomlab.layouts import LAYOUTS
from scenarios.randomlab.waivers import waiver

RULES = exclusions.POINTLESS
FIRST, RESTARTED, MOVED = Server("d1", 100), Server("d1", 200), Server("d2", 100)


def seen(host: str, start: int, end: int, what: str = "the service") -> list[Sighting]:
    """Returns a sighting for each tenth of 10 s. The host has it from `start` until before `end`."""
    return [Sighting(what, host, at / 10, at / 10 + 0.01, start <= at < end) for at in range(100)]


def injected(name: str, hosts: str, began: float, ended: float) -> Injection:
    return Injection(name, tuple(hosts.split()), FAULTS[name].harm, began, ended, FAULTS[name].tolerated_s)


def played(layout: str, *faults: Injection, **seen_then: Any) -> History:
    return replace(LAYOUTS[layout].new_history(), injections=list(faults), **seen_then)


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
            ("fenced", 3, [injected("oneway", "d1 d2", 0, 30)]),
            ("", 3, [injected("oneway", "d1 d2", 0, 30), injected("cut", "d3", 5, 9)]),
            ("fenced", 3, [injected("oneway", "d2 d3", 0, 30), injected("cut", "d3", 5, 9)]),
        ):
            with self.subTest(faults):
                self.expect(checker, History(size, injections=faults, fencings=[Fencing("d1", 20)]))

    def test_after_a_split_of_two_the_host_that_served_survives(self) -> None:
        stayed, moved = seen("d1", 0, 100) + seen("d2", 0, 0), seen("d1", 0, 20) + seen("d2", 21, 100)
        for split in (injected("switch", "d1 d2", 9, 40), injected("oneway", "d2 d1", 9, 40)):
            for checker, victim, sightings, earlier in (
                ("fenced", "d1", stayed, []),
                ("fenced", "d1", [], []),
                ("", "d2", stayed, []),
                ("fenced", "d2", moved, [injected("move", "d1", 1, 3)]),
                ("", "d1", moved, [injected("move", "d1", 1, 3)]),
                ("", "d1", stayed, [injected("move", "d1", 8, 12)]),
                ("", "d1", stayed, [injected("stun", "d1", 8, 12)]),
            ):
                with self.subTest(split=split.name, victim=victim, earlier=earlier):
                    history = History(2, injections=[*earlier, split], sightings=sightings, server_before=FIRST)
                    self.expect(checker, replace(history, fencings=[Fencing(victim, 20)]))

    def test_the_outage_of_a_single_fault_is_bounded(self) -> None:
        for layout, fault, longest_s in (
            ("pair", injected("pause", "d1", 0, 30), 18),
            ("ipmi", injected("pause", "d1", 0, 30), 23),
            ("pair", injected("pause", "d2", 0, 30), 5),
            ("pg", injected("pause", "d2", 0, 30), 5),
            ("pg-pair", injected("pause", "d2", 0, 30), 18),
            ("pg-witness", injected("pause", "d3", 0, 30), 5),
            ("pair", injected("dead", "d1", 0, 1), 12),
            ("unfenced", injected("dead", "d1", 0, 1), 18),
            ("pair", injected("oneway", "d1 d2", 0, 30), 5),
            ("pg-pair", injected("oneway", "d1 d2", 0, 30), 18),
            ("pg-witness", injected("oneway", "d1 d3", 0, 30), 5),
            ("trio", injected("switch", "d1 d2 d3", 0, 30), 48),
            ("trio", injected("kill-daemon", "d1", 0, 3), 5),
        ):
            for checker, outage_s in (("", longest_s), ("slow", longest_s + 1)):
                with self.subTest(layout=layout, fault=fault, outage_s=outage_s):
                    requests = [Request(0, outage_s, False)]
                    self.expect(checker, played(layout, fault, server_before=FIRST, requests=requests))

    def test_short_outages_add_up(self) -> None:
        requests = [Request(at, at + 1, at % 3 != 0) for at in range(30)]
        self.expect("slow", played("pair", injected("kill", "d1", 0, 1), server_before=FIRST, requests=requests))

    def test_several_faults_and_Pacemaker_have_no_bound(self) -> None:
        pause, requests = injected("pause", "d1", 0, 30), [Request(0, 60, False)]
        self.expect("", played("pair", pause, injected("cut", "d2", 5, 40), server_before=FIRST, requests=requests))
        self.expect("", played("pacemaker", pause, server_before=FIRST, requests=requests))

    def test_every_fault_has_a_bound(self) -> None:
        self.assertEqual(set(FAULTS), set(WAITS))

    def test_a_step_without_effect_is_wrong(self) -> None:
        self.expect("ineffective", History(2, without_effect=["apply: its command failed"]))

    def test_a_waiver_covers_no_double_run_and_no_lost_write(self) -> None:
        both, rows = seen("d1", 0, 50) + seen("d2", 40, 100), [Rows(frozenset({1, 2}), [1])]
        self.expect("double lost", History(2, sightings=both, rows=rows, waived="no_majority"))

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


class WaiverTests(unittest.TestCase):
    """A host dies at 20 s. Unless a test says otherwise, it is d1, the cluster was HEALTHY, and no primary follows."""

    def expect(self, name: str, history: History, host: str = "d1", was_healthy: bool = True) -> None:
        history = replace(history, injections=[*history.injections, injected("dead", host, 20, 20)])
        self.assertEqual(name, waiver(history, [Death(host, 20, was_healthy)]))

    def test_one_dead_host_alone_excuses_nothing(self) -> None:
        for layout in LAYOUTS:
            with self.subTest(layout):
                self.expect("", played(layout))
                self.expect("", played(layout), was_healthy=False)

    def test_two_dead_hosts_leave_no_majority(self) -> None:
        self.assertEqual("no_majority", waiver(played("trio"), [Death("d1", 0, True), Death("d3", 5, False)]))

    def test_the_last_host_waits_only_if_it_booted_without_proof(self) -> None:
        proof, reboot = Fencing("d1", 21), injected("reboot", "d2", 30, 35)
        for name, layout, fault, fencings in (
            ("booted_alone", "pair", injected("cut", "d2", 20, 25), []),
            ("booted_alone", "pair", injected("cut", "d2", 22, 25), [proof]),
            ("booted_alone", "pair", injected("oneway", "d1 d2", 5, 25), [Fencing("d2", 19)]),
            ("booted_alone", "pair", reboot, [Fencing("d1", 40, waited_s=12)]),
            ("booted_alone", "unfenced", reboot, []),
            ("booted_alone", "pacemaker", reboot, [proof]),
            ("", "pair", reboot, [proof]),
            ("", "pair", injected("cut", "d2", 0, 5), [proof]),
            ("", "pair", injected("kill-daemon", "d2", 20, 23), []),
            ("", "pair", injected("stun", "d2", 20, 23), []),
            ("", "trio", injected("cut", "d2", 20, 25), []),
        ):
            with self.subTest(layout=layout, fault=fault, fencings=fencings):
                self.expect(name, played(layout, fault, fencings=fencings))

    def test_two_servers_wait_only_for_a_primary_that_may_have_been_alone(self) -> None:
        for name, fault, was_healthy in (
            ("primary_was_alone", injected("pull", "d2", 10, 30), True),
            ("primary_was_alone", injected("pull", "d2", 0, 10), False),
            ("", injected("pull", "d2", 0, 10), True),
            ("", injected("move", "d2", 8, 10), True),
            ("", injected("pull", "d3", 10, 30), False),
            ("", injected("cut", "d2", 21, 30), True),
        ):
            with self.subTest(fault=fault, was_healthy=was_healthy):
                self.expect(name, played("pg-witness", fault), was_healthy=was_healthy)
        self.expect("", played("pg", injected("pull", "d2", 10, 30)), was_healthy=False)

    def test_a_restarted_replica_excuses_only_a_database_that_forgets(self) -> None:
        cut = injected("cut", "d2", 21, 30)
        self.expect("replica_forgot", played("mariadb", cut))
        self.expect("replica_forgot", played("redis", injected("pause", "d2", 18, 40), fencings=[Fencing("d2", 26)]))
        self.expect("", played("mariadb", injected("stun", "d2", 21, 24)))
        self.expect("", played("pg", cut))

    def test_a_database_does_not_wait_for_a_witness_or_a_replica(self) -> None:
        self.expect("", played("maria-witness", injected("kill", "d1", 19, 20)), "d3", was_healthy=False)
        primary, proof = [Sighting(PRIMARY, "d1", 25, 25, True)], [Fencing("d2", 21)]
        history = played("maria-pair", injected("reboot", "d1", 30, 35), sightings=primary, fencings=proof)
        self.expect("", history, "d2")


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

    def test_only_rounds_with_a_step_that_cannot_take_effect_are_excluded(self) -> None:
        for layout, plan, is_excluded in (
            ("pg-witness", "0:dead:c:0 3:kill:n:0", False),
            ("pg-witness", "0:move:n:0 3:dead:a:0", False),
            ("pair", "0:dead:a:0 1:kill-daemon:b:0", False),
            ("pair", "0:dead:a:0 1:dead:b:0", False),
            ("pair", "0:dead:a:0 1:blackout:ab:2", False),
            ("pair", "0:kill:n:0 1:kill:n:0 1:freeze:n:0", False),
            ("pair", "0:dead:a:0 1:stun:a:3", True),
            ("trio", "0:dead:a:0 1:oneway:ca:9", True),
            ("ipmi", "0:slow-fence:ab:6 1:cut:a:9", True),
            ("unfenced", "0:network:ab:9", True),
        ):
            with self.subTest(layout=layout, plan=plan):
                self.assertEqual(is_excluded, any(rule(LAYOUTS[layout], steps.parse(plan)) for rule in RULES))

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
        played.update(re.findall(r"\d:([a-z-]+):", source))
        self.assertEqual(set(), set(FAULTS) - played, "Choose other seeds or plans in RandomFaultTests.cs.")
