"""Times the stages of a run, keeps the logs of those that fail, and prints the summary."""

import os
import re
import shutil
import time
from collections.abc import Callable

from runner.paths import LOGS, ROOT
from runner.stage import Stage, StageError


class Report:
    def __init__(self) -> None:
        self.repeat_commands: list[str] = []
        self._stages: list[Stage] = []
        self._adopted: set[str] = set()
        self._start = time.monotonic()
        self._directory = LOGS / f"{time.strftime('%Y%m%d-%H%M%S')}-{os.getpid()}"

    def stage(self, name: str, work: Callable[[Stage], None], record: Callable[[Stage], None] | None = None) -> bool:
        """Runs one stage. Returns whether it succeeded."""
        self._print(f"== {name}")
        stage = Stage(name, self._directory / re.sub(r"[ /=]", "-", name))
        stage.directory.mkdir(parents=True)
        self._stages.append(stage)
        start = time.monotonic()
        try:
            work(stage)
        except StageError as error:
            stage.remarks.append(str(error))
            stage.failed += 1
        stage.seconds = time.monotonic() - start
        if record:
            record(stage)
        if stage.failed:
            stage.remarks.append(f"   logs: {stage.directory.relative_to(ROOT)}")
        else:
            shutil.rmtree(stage.directory)
        self._print("\n".join([f"   {name}: {_outcome(stage)} ({stage.seconds:.0f} s)", *stage.remarks]))
        return not stage.failed

    def adopt(self, stage: Stage) -> None:
        """Counts a stage whose result --resume keeps."""
        self._stages.append(stage)
        self._adopted.add(stage.name)

    def finish(self) -> int:
        """Prints the summary, and returns the exit status of the run."""
        print()
        for stage in self._stages:
            earlier = " (earlier run)" if stage.name in self._adopted else ""
            print(f"{stage.seconds:6.0f} s  {_outcome(stage):22}  {stage.name}{earlier}")
        print(f"{time.monotonic() - self._start:6.0f} s  total")
        passed = sum(stage.passed for stage in self._stages)
        failed = sum(stage.failed for stage in self._stages)
        if any(stage.failed and stage.name not in self._adopted for stage in self._stages):
            print(f"Logs are in {self._directory.relative_to(ROOT)}.")
        elif self._directory.exists():
            self._directory.rmdir()
        for command in dict.fromkeys(self.repeat_commands):
            print(f"To repeat: {command}")
        print(_counts(passed, failed, sum(stage.skipped for stage in self._stages)))
        return 1 if failed else 0

    def _print(self, text: str) -> None:
        minutes, seconds = divmod(round(time.monotonic() - self._start), 60)
        # One write, so that the lines of two stages do not mix.
        print(f"{minutes:3}:{seconds:02} {text}\n", end="", flush=True)


def _outcome(stage: Stage) -> str:
    if stage.passed or stage.skipped:
        return _counts(stage.passed, stage.failed, stage.skipped)
    return "FAILED" if stage.failed else "ok"


def _counts(passed: int, failed: int, skipped: int) -> str:
    return f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else "")
