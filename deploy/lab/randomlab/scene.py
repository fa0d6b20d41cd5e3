"""What a fault works with while its round lasts."""

import threading
from collections.abc import Callable
from dataclasses import dataclass, field

from randomlab.history import History
from randomlab.stage import Stage


@dataclass
class Scene:
    stage: Stage
    history: History
    has_several_steps: bool = False
    # Commands that end a fault, such as a drain. They are repeated after the last step until they succeed.
    undo: list[str] = field(default_factory=list)
    is_aborted: threading.Event = field(default_factory=threading.Event)

    def __post_init__(self) -> None:
        self.commands = self.stage.manager.commands(self.stage.service)

    def sleep(self, seconds: float) -> None:
        self.is_aborted.wait(seconds)

    def until(self, condition: Callable[[], object]) -> None:
        while not condition() and not self.is_aborted.wait(0.2):
            pass

    def run(self, host: str, script: str) -> bool:
        """Runs a command that another fault may disturb, and notes its result."""
        has_succeeded, output = self.stage.attempt(host, script)
        self.history.note(f"{host}: {script}: {'done' if has_succeeded else 'failed'} {output.strip()[-300:]!r}")
        return has_succeeded

    def administer(self, script: str) -> bool:
        """Runs an administrator's command on one server after the other, until it succeeds."""
        return any(self.stage.is_awake(host) and self.run(host, script) for host in self.stage.servers)

    def signal(self, host: str, name: str, pid_command: str, with_children: bool = False) -> None:
        children = " $(pgrep -P $pid)" if with_children else ""
        self.run(host, f'pid=$({pid_command}); [ "$pid" -gt 1 ] && kill -{name} $pid{children}')
