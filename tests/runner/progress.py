"""Records the result of each job of ./test full with the sources that it tested, for --resume."""

import threading
from contextlib import suppress
from dataclasses import asdict, dataclass
from functools import cache
from pathlib import Path

from runner import store
from runner.affected import AffectedAreas
from runner.changes import Checkout, GitError, Snapshot
from runner.errors import UsageError
from runner.jobs import Job
from runner.paths import ARTIFACTS
from runner.stage import Stage

FILE = ARTIFACTS / "full-run.json"


@dataclass(frozen=True)
class Result:
    seconds: float
    passed: int
    failed: int
    sources: Snapshot
    filter: str


@dataclass(frozen=True)
class Verdict:
    """What --resume does with a job: it keeps the result, or runs the job if there is none."""

    kept: Result | None
    reason: str


class Progress:
    def __init__(self, checkout: Checkout, file: Path = FILE) -> None:
        self._checkout, self._file = checkout, file
        self._lock = threading.Lock()
        self._results: dict[str, Result] = {}
        for name, fields in store.load(file).items():
            # A damaged entry only means that its job runs again.
            with suppress(KeyError, TypeError):
                self._results[name] = Result(**fields | {"sources": Snapshot(**fields["sources"])})
        # Taken before the build, so that a file that is edited during the run counts as untested.
        self._sources: Snapshot | None = None
        with suppress(GitError):
            self._sources = checkout.snapshot()

    def judge(self, jobs: list[Job], table: AffectedAreas, retries_failed: bool) -> dict[Job, Verdict]:
        """Decides which results still hold. A failure holds as well, because resuming is not a retry."""
        if self._sources is None:
            raise UsageError("Cannot resume, because git cannot read this checkout. Run without --resume.")
        if not self._results:
            raise UsageError("Cannot resume, because this checkout has no recorded result. Run without --resume.")

        @cache
        def reasons(commit: str, uncommitted: tuple[tuple[str, str], ...]) -> dict[str, str]:
            return table.reasons(self._checkout.changed_since_snapshot(Snapshot(commit, dict(uncommitted))))

        def verdict(job: Job) -> Verdict:
            result = self._results.get(job.name)
            if result is None:
                return Verdict(None, "no result is recorded")
            if result.filter != job.filter:
                return Verdict(None, "it has other tests than when it ran")
            commit = result.sources.commit
            try:
                reason = reasons(commit, tuple(result.sources.uncommitted.items())).get(job.area)
            except GitError:
                return Verdict(None, f"git cannot compare with {commit[:8]}, on which it ran")
            if reason:
                return Verdict(None, f"{reason} since it ran")
            if result.failed and retries_failed:
                return Verdict(None, f"it failed on {commit[:8]}")
            outcome = "failed" if result.failed else "passed"
            return Verdict(result, f"it {outcome} on {commit[:8]}, and no later change affects it")

        return {job: verdict(job) for job in jobs}

    def forget(self, jobs: list[Job]) -> None:
        """Drops the results of jobs that are about to run, so that --resume runs them after an interruption."""
        with self._lock:
            for job in jobs:
                self._results.pop(job.name, None)
            self._save()

    def record(self, job: Job, stage: Stage) -> None:
        with self._lock:
            if self._sources:
                self._results[job.name] = Result(stage.seconds, stage.passed, stage.failed, self._sources, job.filter)
                self._save()

    def close(self) -> None:
        """Stops recording, because the jobs that an interruption ends have not failed."""
        self._lock.acquire()

    def _save(self) -> None:
        store.save(self._file, {name: asdict(result) for name, result in self._results.items()})
