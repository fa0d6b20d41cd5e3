"""Which results --resume keeps."""

from runner.affected import AffectedAreas
from runner.errors import UsageError
from runner.jobs import Job
from runner.progress import Progress
from runner.stage import Stage
from runner_tests import support
from runner_tests.support import SUITES, RepositoryTestCase

JOBS = UNIT, SIM, LAB, _ = [support.whole(suite) for suite in SUITES]
TABLE = AffectedAreas("sim/* sim\nlab/* lab\n*.md none", SUITES)


class ResumeTests(RepositoryTestCase):
    def progress(self) -> Progress:
        return Progress(self.checkout, self.directory / "artifacts/run.json")

    def finish(self, *jobs: Job, failed: int = 0) -> None:
        progress = self.progress()
        for job in jobs:
            progress.record(job, Stage(job.name, self.directory, 1, 1, failed))

    def kept(self, retries_failed: bool = False) -> list[Job]:
        verdicts = self.progress().judge(JOBS, TABLE, retries_failed)
        return [job for job in JOBS if verdicts[job].kept]

    def test_only_finished_suites_are_kept(self) -> None:
        self.finish(UNIT, SIM)
        self.assertEqual([UNIT, SIM], self.kept())

    def test_a_commit_drops_the_gate_and_the_areas_that_it_affects(self) -> None:
        self.finish(UNIT, SIM, LAB)
        self.write("lab/up")
        self.commit()
        self.assertEqual([SIM], self.kept())

    def test_an_unknown_path_drops_everything(self) -> None:
        self.finish(UNIT, SIM, LAB)
        self.write("unknown")
        self.assertEqual([], self.kept())

    def test_each_result_is_compared_with_its_own_sources(self) -> None:
        self.finish(SIM)
        self.write("sim/seed")
        self.write("lab/up")
        self.commit()
        self.finish(LAB)
        self.assertEqual([LAB], self.kept())

    def test_a_failure_is_kept_until_it_is_affected_or_retried(self) -> None:
        self.finish(SIM)
        self.finish(LAB, failed=1)
        self.write("README.md")
        self.assertEqual([SIM, LAB], self.kept())
        self.assertEqual([SIM], self.kept(retries_failed=True))
        self.write("lab/up")
        self.assertEqual([SIM], self.kept())

    def test_a_job_whose_tests_have_changed_runs_again(self) -> None:
        self.finish(SIM, Job(LAB.suite, "FullyQualifiedName!=Old"))
        self.assertEqual([SIM], self.kept())

    def test_an_edit_during_the_run_is_untested(self) -> None:
        progress = self.progress()
        self.write("lab/up")
        progress.record(LAB, Stage(LAB.name, self.directory, 1, 1))
        self.assertEqual([], self.kept())

    def test_a_new_run_drops_only_the_results_of_its_own_suites(self) -> None:
        self.finish(SIM, LAB)
        self.progress().forget([LAB])
        self.assertEqual([SIM], self.kept())

    def test_a_result_whose_commit_is_gone_is_dropped(self) -> None:
        self.finish(SIM)
        file = self.directory / "artifacts/run.json"
        file.write_text(file.read_text("utf8").replace(self.checkout.resolve("HEAD"), "1" * 40), "utf8")
        self.assertEqual([], self.kept())

    def test_a_damaged_record_cannot_be_resumed(self) -> None:
        for text in ("", "[]", '{"commit": "abc", "finished": {"unit Ha.Tests": [1, 1, 0]}}'):
            self.write("artifacts/run.json", text)
            with self.subTest(text), self.assertRaisesRegex(UsageError, "no recorded result"):
                self.kept()
