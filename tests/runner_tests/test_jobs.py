"""How suites are divided into jobs, and in which order and company those run."""

import threading
import unittest
from concurrent.futures import Future

from runner import jobs
from runner.queues import Entry, run_queue
from runner.skips import Skips
from runner.tiers import Suite
from runner_tests.support import LAB, RIVALS, SIM, UNIT, whole

# Only turns a hang into a failure.
LIMIT_S = 240


def done(result: bool) -> Future[bool]:
    future: Future[bool] = Future()
    future.set_result(result)
    return future


class JobTests(unittest.TestCase):
    def test_each_recorded_lab_test_is_a_job_and_one_job_has_all_others(self) -> None:
        suite = Suite("full/lab", "Ha.Lab.Tests", "Tier=full/lab")
        split = jobs.split(suite, {"full/lab ATests.One": 90, "full/labs ATests.Two": 90, suite.name: 5})
        self.assertEqual(
            [
                ("full/lab ATests.One", "Tier=full/lab&FullyQualifiedName=Ha.Lab.Tests.ATests.One", 90),
                (suite.name, "Tier=full/lab&FullyQualifiedName!=Ha.Lab.Tests.ATests.One", 5),
            ],
            [(job.name, job.filter, job.seconds) for job in split],
        )

    def test_another_project_of_the_same_tier_stays_whole(self) -> None:
        [job] = jobs.split(Suite("full/lab", "Ha.System.Tests", "Tier=full/lab"), {"full/lab ATests.One": 90})
        self.assertEqual((True, jobs.DEFAULT_SECONDS), (job.is_whole_suite, job.seconds))

    def test_the_gate_is_first_then_the_shortest_and_the_release_tier_is_last(self) -> None:
        order = [whole(UNIT, 1), whole(LAB, 20), whole(LAB, 90), whole(RIVALS, 5)]
        self.assertEqual(order, jobs.in_order(reversed(order)))

    def test_the_estimate_shares_slots_but_not_the_CPU_and_is_at_least_the_longest_job(self) -> None:
        self.assertEqual(10, jobs.minutes([whole(LAB, 600)], 4))
        self.assertEqual(20, jobs.minutes([whole(LAB, 600)] * 8, 4))
        self.assertEqual(40, jobs.minutes([*[whole(LAB, 600)] * 8, whole(SIM, 600), whole(RIVALS, 600)], 4))

    def test_only_the_full_tier_tells_missing_reference_data_from_a_missing_package(self) -> None:
        reasons = ("needs ../shared/vrrp-pcaps, which is not part of the repository", "needs root")
        allowed = {skips: [skips.allow(reason) for reason in reasons] for skips in Skips}
        self.assertEqual([True, True], allowed[Skips.ALLOWED])
        self.assertEqual([True, False], allowed[Skips.ONLY_FOR_REFERENCE_DATA])
        self.assertEqual([False, False], allowed[Skips.FORBIDDEN])


class QueueTests(unittest.TestCase):
    def setUp(self) -> None:
        self.log: list[str] = []

    def entry(self, name: str, slots: int = 1, *needs: Future[bool]) -> Entry:
        return Entry(lambda: self.log.append(name), slots, needs)

    def test_as_many_entries_run_at_once_as_there_are_slots(self) -> None:
        meeting = threading.Barrier(3, lambda: self.log.append("met"), LIMIT_S)
        run_queue([Entry(meeting.wait)] * 6, 3)
        self.assertEqual(["met", "met"], self.log)

    def test_a_large_entry_runs_alone_and_in_its_turn(self) -> None:
        run_queue([self.entry("first"), self.entry("large", 4), self.entry("last")], 4)
        self.assertEqual(["first", "large", "last"], self.log)

    def test_an_entry_that_waits_for_a_preparation_lets_others_pass(self) -> None:
        root: Future[bool] = Future()
        run_queue([self.entry("waits", 1, root), self.entry("passes"), Entry(lambda: root.set_result(True))], 1)
        self.assertEqual(["passes", "waits"], self.log)

    def test_an_entry_whose_preparation_failed_is_left_out(self) -> None:
        run_queue([self.entry("no", 1, done(True), done(False)), self.entry("yes", 1, done(True))], 1)
        self.assertEqual(["yes"], self.log)

    def test_an_error_of_the_runner_is_not_lost(self) -> None:
        with self.assertRaises(ZeroDivisionError):
            run_queue([Entry(lambda: 1 // 0)], 1)
