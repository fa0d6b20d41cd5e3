"""Records the finished suites of ./test full, so that an interrupted run can be resumed on the same commit."""

import json
import subprocess
import threading

from runner.paths import ARTIFACTS, ROOT
from runner.stage import Stage

FILE = ARTIFACTS / "full-run.json"


class Progress:
    def __init__(self) -> None:
        self._commit = _clean_commit()
        self._finished: dict[str, tuple[float, int, int]] = {}
        self._lock = threading.Lock()

    def load(self) -> bool:
        """Returns False if no run of this commit is recorded, or the working tree has changes."""
        try:
            record = json.loads(FILE.read_text(encoding="utf8"))
        except (OSError, ValueError):
            return False
        self._finished = record["finished"]
        return bool(self._commit) and record["commit"] == self._commit

    def finished(self, name: str) -> Stage | None:
        """Returns a suite's recorded result. A failure counts as well: resuming is not a retry."""
        return Stage(name, ARTIFACTS, *self._finished[name]) if name in self._finished else None

    def record(self, stage: Stage) -> None:
        with self._lock:
            self._finished[stage.name] = (stage.seconds, stage.passed, stage.failed)
            written = FILE.with_suffix(".new")
            written.write_text(json.dumps({"commit": self._commit, "finished": self._finished}), encoding="utf8")
            written.replace(FILE)

    def close(self) -> None:
        """Stops recording, because the suites that an interruption ends have not failed."""
        self._lock.acquire()


def _clean_commit() -> str:
    def git(*words: str) -> str:
        return subprocess.run(["git", *words], cwd=ROOT, capture_output=True, text=True, check=True).stdout.strip()

    try:
        return "" if git("status", "--porcelain") else git("rev-parse", "HEAD")
    except (OSError, subprocess.CalledProcessError):
        return ""
