"""How measured times reach the table."""

from runner import queues, times
from runner.errors import UsageError
from runner.stage import Stage
from runner.tiers import Suite
from runner_tests.support import LAB, SIM, DirectoryTestCase

OTHER_SIM = Suite("full/sim", "Ha.Patched.Tests", "")


class TimeTests(DirectoryTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.table, self.measured = self.directory / "times.txt", self.directory / "times.json"
        self.table.write_text("# header\nsim 40 estimate\nlab 10 estimate\n", encoding="utf8")

    def measure(self, suite: Suite, minutes: int, failed: int = 0, skipped: int = 0) -> None:
        times.record(Stage(suite.name, self.directory, minutes * 60, 1, failed, skipped), self.measured)

    def update(self) -> list[str]:
        return times.update_table([SIM, OTHER_SIM, LAB], self.table, self.measured)

    def test_an_area_takes_the_sum_of_its_suites(self) -> None:
        self.measure(SIM, 5)
        self.measure(OTHER_SIM, 7)
        self.assertEqual(["sim: 12 min, was 40"], self.update())
        self.assertRegex(self.table.read_text("utf8"), r"^# header\nsim +12  measured on .*\nlab +10  estimate\n$")

    def test_an_incomplete_failed_or_skipped_area_keeps_its_row(self) -> None:
        self.measure(SIM, 5)
        self.measure(OTHER_SIM, 1, skipped=1)
        self.measure(LAB, 1, failed=1)
        with self.assertRaisesRegex(UsageError, "No area has a measured time"):
            self.update()

    def test_a_background_suite_is_timed_only_without_labs(self) -> None:
        self.assertTrue(queues.yields_to_others(SIM, [SIM, LAB]))
        self.assertFalse(queues.yields_to_others(SIM, [SIM, OTHER_SIM]))
        self.assertFalse(queues.yields_to_others(LAB, [SIM, LAB]))

    def test_an_area_without_a_row_has_a_default(self) -> None:
        self.assertEqual(times.DEFAULT_MINUTES, times.read_minutes()["new-area"])

    def test_a_wrong_row_is_reported_with_its_line(self) -> None:
        self.table.write_text("# header\nsim long estimate\n", encoding="utf8")
        with self.assertRaisesRegex(UsageError, "times.txt:2: "):
            times.read_minutes(self.table)
