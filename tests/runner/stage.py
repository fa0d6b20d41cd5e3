"""One timed step of a run, with a directory for its logs."""

import os
import shlex
import signal
import subprocess
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from runner.paths import ROOT
from runner.trx import Result

TAIL_LINES = 40
# The compiler and most test hosts spend much of their time in the JIT compiler. These settings make it cheaper.
FAST_JIT = {"DOTNET_TieredPGO": "0", "DOTNET_EnableWriteXorExecute": "0"}

_running: set[subprocess.Popen[bytes]] = set()


class StageError(Exception):
    """A stage cannot continue. The message tells the user why."""


@dataclass
class Stage:
    name: str
    directory: Path
    seconds: float = 0
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    # Of the commands and of the child processes that they waited for, so without daemons and build servers.
    cpu_seconds: float = 0
    results: list[Result] = field(default_factory=list)
    # Printed together when the stage ends, because other stages run meanwhile.
    remarks: list[str] = field(default_factory=list)

    def run(self, *command: str | Path, env: Mapping[str, str] | None = None) -> tuple[int, str]:
        """Runs a command in the checkout's root, appends its output to the log, and returns status and output."""
        words = [str(word) for word in command]
        is_background = os.nice(0) > os.getpriority(os.PRIO_PROCESS, os.getpid())
        # A file, not a pipe: build servers outlive the command and would keep a pipe open.
        with (self.directory / "output.log").open("a+b", buffering=0) as log:
            log.write(f"$ {shlex.join(words)}\n".encode())
            start = log.tell()
            try:
                process = subprocess.Popen(
                    words,
                    cwd=ROOT,
                    env={**os.environ, **(env or {})},
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=log,
                    start_new_session=is_background,
                )
            except OSError as error:
                raise StageError(f"Cannot run {words[0]}: {error.strerror}.") from error
            _running.add(process)
            if is_background:
                _lower_autogroup_priority(process.pid)
            _, wait_status, usage = os.wait4(process.pid, 0)
            status = process.returncode = os.waitstatus_to_exitcode(wait_status)
            self.cpu_seconds += usage.ru_utime + usage.ru_stime
            _running.remove(process)
            log.seek(start)
            return status, log.read().decode(errors="replace")

    def check(self, *command: str | Path, env: Mapping[str, str] | None = None) -> None:
        """Like run, but a command that fails ends the stage."""
        status, output = self.run(*command, env=env)
        if status != 0:
            raise StageError(f"{tail(output)}\n{Path(command[0]).name} exited with status {status}.")


def terminate_commands() -> None:
    """Sends SIGTERM to the commands that stages are running, and to all their descendants."""
    for pid in [pid for process in list(_running) for pid in _tree(process.pid)]:
        with suppress(ProcessLookupError):
            os.kill(pid, signal.SIGTERM)


def _lower_autogroup_priority(pid: int) -> None:
    """Gives the process's autogroup the calling thread's nice value.

    With autogroups (see sched(7)), Linux divides CPU time equally between the groups that setsid creates, and a nice
    value counts only within a group. A background suite would take as much CPU time as an emulated guest.
    """
    # This fails if the kernel has no autogroups or the process has already exited.
    with suppress(OSError):
        Path(f"/proc/{pid}/autogroup").write_text(str(os.nice(0)), encoding="ascii")


def _tree(pid: int) -> list[int]:
    children: list[str] = []
    for path in Path(f"/proc/{pid}/task").glob("*/children"):
        with suppress(OSError):
            children += path.read_text(encoding="ascii").split()
    return [pid, *(descendant for child in children for descendant in _tree(int(child)))]


def tail(output: str) -> str:
    return "\n".join(output.splitlines()[-TAIL_LINES:])
