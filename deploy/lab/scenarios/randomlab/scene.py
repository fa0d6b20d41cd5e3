"""What a fault works with while its round lasts."""

import math
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from scenarios.randomlab.effects import process_state, require
from scenarios.randomlab.history import History
from scenarios.randomlab.observer import Observer

# How long a step waits for its effect, and is tried again, if another fault may be in its way.
PATIENCE_S = 30


@dataclass
class Scene:
    observer: Observer
    history: History
    limit_s: float
    has_several_steps: bool = False
    # Commands that end a fault, such as a drain. They are repeated after the last step until they succeed.
    undo: list[str] = field(default_factory=list)
    is_aborted: threading.Event = field(default_factory=threading.Event)

    def __post_init__(self) -> None:
        self.stage = self.observer.stage
        self.commands = self.stage.manager.commands(self.stage.service)

    def sleep(self, seconds: float) -> None:
        self.is_aborted.wait(seconds)

    def until(self, condition: Callable[[], object], limit_s: float = math.inf) -> bool:
        end = time.monotonic() + limit_s
        while not condition():
            if self.is_aborted.wait(0.2) or time.monotonic() > end:
                return False
        return True

    def expect(self, effect: Callable[[], object], otherwise: str) -> None:
        """Waits for the effect of a step, and raises NoEffectError without it."""
        require(self.until(effect, PATIENCE_S if self.has_several_steps else self.limit_s), otherwise)

    @contextmanager
    def holding(self, seconds: int, begin: tuple[str, ...], end: tuple[str, ...]) -> Iterator[None]:
        """Runs two commands of deploy/lab/debian, so many seconds apart. The body verifies the first one's effect."""
        self.stage.debian(*begin)
        ends_at = time.monotonic() + seconds
        try:
            yield
            self.sleep(ends_at - time.monotonic())
        finally:
            self.stage.debian(*end)

    def run(self, host: str, script: str) -> tuple[bool, str]:
        """Runs a command that another fault may disturb, and notes its result. Returns that, and its output."""
        has_succeeded, output = self.stage.attempt(host, script)
        self.history.note(f"{host}: {script}: {'done' if has_succeeded else 'failed'} {output.strip()[-300:]!r}")
        return has_succeeded, output.strip()

    def command(self, host: str, script: str) -> str:
        """Runs the command of a step, and returns its output. Raises NoEffectError if it fails."""
        has_succeeded, output = self.run(host, script)
        require(has_succeeded, f"its command failed: {output[-300:]!r}")
        return output

    def administer(self, script: str) -> bool:
        """Runs an administrator's command on one server after the other, until it succeeds."""
        return any(self.stage.is_awake(host) and self.run(host, script)[0] for host in self.stage.servers)

    def process(self, host: str, pid_command: str) -> tuple[int, Callable[[], str]]:
        """Returns the pid of a running process, and a function for its state, which is empty after its exit."""
        init, pid = self.stage.init(host), self.stage.pid(host, pid_command)
        require(pid > 1 and process_state(init, pid), "the process does not run")
        return pid, lambda: process_state(init, pid)
