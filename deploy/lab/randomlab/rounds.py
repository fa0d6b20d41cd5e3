"""Plays one round: injects its faults, ends them, and waits for the cluster to recover."""

import time
from collections.abc import Callable
from concurrent import futures

from labs import LabError, wait

from randomlab.faults import FAULTS, Target
from randomlab.history import History, Injection, Server
from randomlab.observer import Observer
from randomlab.scene import Scene
from randomlab.steps import ROLES, Step

# A fault can show late, so the cluster must stay in order for this long.
STEADY_S = 5


class Round:
    """limit_s is how long each wait for the cluster may take."""

    def __init__(self, observer: Observer, limit_s: float) -> None:
        self.observer, self.stage, self.limit_s = observer, observer.stage, limit_s
        self.history = observer.history = History(len(self.stage.hosts), self.stage.manager.has_fencing)
        self.scene = Scene(self.stage, self.history)

    def prepare(self) -> None:
        """Clears the failures of earlier rounds, so that a round that is replayed alone starts from the same state."""
        self.scene.undo.append(self.scene.commands.cleanup)
        if not self._stays(self._is_settled, 1):
            raise LabError(f"the cluster is not HEALTHY, or serves no client, before the first fault: {self._states()}")

    def play(self, steps: list[Step]) -> History:
        self.history.server_before = self._server()
        self.scene.has_several_steps = len(steps) > 1
        self._inject_all(steps)
        self._recover_without_dead_hosts()
        self._recover()
        self.history.server_after = self._server()
        self.observer.check()
        return self.history

    def _server(self) -> Server:
        return Server(self.observer.active, self.stage.server_pid(self.observer.active))

    def _inject_all(self, steps: list[Step]) -> None:
        hosts = sorted(self.stage.hosts, key=lambda host: host != self.observer.active)
        roles = dict(zip(ROLES, hosts, strict=False))
        with futures.ThreadPoolExecutor(len(steps)) as pool:
            try:
                running = []
                for step in steps:
                    time.sleep(step.gap_s)
                    chosen = [roles.get(role, self.observer.active) for role in step.roles]
                    running.append(pool.submit(self._inject, step, chosen))
                longest_s = max(step.seconds * len(step.roles) for step in steps)
                if futures.wait(running, longest_s + self.limit_s).not_done:
                    self.history.unhealthy = f"a shutdown or a daemon's start took more than {self.limit_s:.0f} s"
            finally:
                self.scene.is_aborted.set()
        for one in running:
            one.result()
        self.history.note("the steps have ended")

    def _inject(self, step: Step, hosts: list[str]) -> None:
        fault, host = FAULTS[step.fault], hosts[0]
        pid = self.stage.init(host)
        if fault.target not in (Target.ALL, Target.LINK) and not self.stage.is_awake(host):
            self.history.note(f"{step.fault} {host} is skipped, because the host is off or paused")
            return
        injection = Injection(step.fault, tuple(hosts), fault.harm, time.monotonic(), tolerated_s=fault.tolerated_s)
        self.history.injections.append(injection)
        self.history.note(f"{step.fault} {' '.join(hosts)}")
        try:
            fault.action(self.scene, hosts, step.seconds)
        except LabError as error:
            # The host may lose its power between the test above and the fault.
            if self.stage.init(host) == pid or "does not run" not in str(error):
                raise
            self.history.note(str(error))
        injection.ended = time.monotonic()
        self.history.note(f"{step.fault} {' '.join(hosts)} has ended")

    def _recover_without_dead_hosts(self) -> None:
        switch = self.stage.switch
        dead = sorted(switch.broken)
        if self.scene.undo and not self.stage.manager.has_fencing:
            # A node that is alone without proof refuses the administrator's changes.
            self.scene.undo[:0] = [self.scene.commands.confirm_off.format(host=host) for host in dead]
        if dead and not self._stays(self._is_undone, STEADY_S, self.observer.read_rows):
            self.history.unserved = f"for {self.limit_s:.0f} s while only {', '.join(dead)} was dead"
        switch.broken.clear()
        for host in dead:
            self.history.note(f"{host} is repaired")
            self.stage.power_on(host)

    def _recover(self) -> None:
        if self._stays(self._is_settled, STEADY_S, self.observer.read_rows):
            self.history.note("the cluster has recovered")
        elif self.observer.is_served_since(time.monotonic() - STEADY_S):
            self.history.unhealthy = f"after {self.limit_s:.0f} s: {self._states()}"
            self.observer.read_rows()
        else:
            self.history.unserved = f"{self.limit_s:.0f} s after the faults had ended: {self._states()}"
        self.stage.switch.delay_s = 0

    def _is_undone(self) -> bool:
        self.scene.undo[:] = [command for command in self.scene.undo if not self.scene.administer(command)]
        return not self.scene.undo

    def _is_settled(self) -> bool:
        stage, manager = self.stage, self.stage.manager
        return (
            self._is_undone()
            and set(stage.switch.in_progress) <= {"monitor"}
            and all(manager.state(stage, host) == "HEALTHY" for host in stage.hosts)
            and manager.is_idle(stage, stage.servers[0])
        )

    def _states(self) -> str:
        states = ((host, self.stage.manager.state(self.stage, host)) for host in self.stage.hosts)
        texts = [f"{host} is {state}" if state else f"{host} does not answer" for host, state in states]
        return ", ".join(texts + [f"'{command}' fails" for command in self.scene.undo])

    def _stays(self, condition: Callable[[], bool], seconds: float, then: Callable[[], bool] = lambda: True) -> bool:
        """Waits until the condition has held for so long with every request served, and `then` has succeeded."""
        since: float | None = None

        def has_stayed() -> bool:
            nonlocal since
            now = time.monotonic()
            if not (condition() and self.observer.is_served_since((since or now) - 1)):
                since = None
                return False
            since = since or now
            return now - since >= seconds and then()

        try:
            return wait("the cluster", has_stayed, every=1, limit=self.limit_s)
        except LabError:
            return False
