"""How measured times reach the table."""

from runner import jobs, times
from runner.errors import UsageError
from runner.stage import Stage
from runner.trx import Result
from runner_tests.support import LAB, SIM, UNIT, DirectoryTestCase, whole

EXISTING = "RelayTests.A_daemon_that_restarts_behind_a_broken_link_rejoins_once"


def row(method: str, seconds: int) -> Result:
    return Result(f"Ha.Lab.Tests.{method}(row: {seconds})", "Passed", seconds, "", "")


class TimeTests(DirectoryTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.table, self.measured = self.directory / "times.txt", self.directory / "times.json"
        self.table.write_text("# header\n40 estimate build\n10 estimate unit Ha.Tests\n", encoding="utf8")

    def update(self) -> list[str]:
        return times.update_table(self.table, self.measured)

    def test_a_measured_stage_replaces_its_row(self) -> None:
        times.record(Stage("build", self.directory, 300), self.measured)
        self.assertEqual(["build: 300 s, was 40"], self.update())
        self.assertRegex(self.table.read_text("utf8"), r"^# header\n +300  measured  build\n +10  estimate  unit Ha")

    def test_a_lab_test_takes_the_sum_of_its_rows_and_a_short_one_gets_no_row(self) -> None:
        results = [row(EXISTING, 30), row(EXISTING, 40), row("RelayTests.Short", 1)]
        times.record_job(whole(LAB), Stage(LAB.name, self.directory, 80, results=results), self.measured)
        self.assertEqual([f"full/lab {EXISTING}: 70 s"], self.update())

    def test_the_row_of_a_removed_lab_test_is_dropped(self) -> None:
        self.table.write_text(f"9 estimate full/lab RelayTests.Gone\n9 estimate full/lab {EXISTING}", encoding="utf8")
        times.record(Stage("build", self.directory, 300), self.measured)
        self.update()
        self.assertEqual({"build": 300, f"full/lab {EXISTING}": 9}, times.read_seconds(self.table))

    def test_a_failed_or_skipped_job_and_a_stage_with_nothing_to_do_keep_their_rows(self) -> None:
        times.record_job(whole(UNIT), Stage(UNIT.name, self.directory, 60, 1, failed=1), self.measured)
        times.record_job(whole(UNIT), Stage(UNIT.name, self.directory, 60, 1, skipped=1), self.measured)
        times.record(Stage("build", self.directory, 1), self.measured)
        with self.assertRaisesRegex(UsageError, "No time has been measured"):
            self.update()

    def test_a_background_job_is_timed_by_its_CPU_time(self) -> None:
        times.record_job(whole(SIM), Stage(SIM.name, self.directory, 999, cpu_seconds=50 * jobs.CORES), self.measured)
        self.assertEqual(["full/sim Ha.Tests: 50 s"], self.update())

    def test_a_wrong_row_is_reported_with_its_line(self) -> None:
        self.table.write_text("# header\nlong estimate build\n", encoding="utf8")
        with self.assertRaisesRegex(UsageError, "times.txt:2: "):
            times.read_seconds(self.table)
