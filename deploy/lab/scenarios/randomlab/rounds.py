"""Plays one round: injects its faults, ends them, and waits for the cluster to recover."""

import math
import threading
import time
from collections.abc import Callable
from concurrent import futures

from labs import LabError, wait

from scenarios.randomlab.effects import NoEffectError, require
from scenarios.randomlab.faults import FAULTS, Target
from scenarios.randomlab.history import History, Injection, Server
from scenarios.randomlab.observer import Observer
from scenarios.randomlab.scene import PATIENCE_S, Scene
from scenarios.randomlab.steps import ROLES, Step
from scenarios.randomlab.waivers import waiver

# A fault can show late, so the cluster must stay in order for this long.
STEADY_S = 5
# A host stays dead for this long after the last step. The longest timers are fencing-timeout and the pause between
# attempts to fence, of 60 s each. A node without quorum stops its resources after 32 s.
DEAD_S = 65
RETRY_PAUSE_S = 2
# So many failures ban the service from a host until the administrator clears them: the threshold of 'ha init'.
MIGRATION_THRESHOLD = 3


class Round:
    """limit_s is how long each wait for the cluster may take."""

    def __init__(self, observer: Observer, limit_s: float) -> None:
        self.observer, self.stage, self.limit_s = observer, observer.stage, limit_s
        self.history = observer.history = self.stage.layout.new_history()
        self.scene = Scene(observer, self.history, limit_s)
        hosts = sorted(self.stage.hosts, key=lambda host: host != observer.active)
        self.roles = dict(zip(ROLES, hosts, strict=False))
        self.steps_begun = 0
        self.injecting = threading.Lock()

    def prepare(self) -> None:
        """Clears the failures of earlier rounds, so that a round that is replayed alone starts from the same state."""
        self.scene.undo.append(self.scene.commands.cleanup)
        if not self._stays(self._is_settled, 1):
            raise LabError(f"the cluster is not HEALTHY, or serves no client, before the first fault: {self._states()}")

    def play(self, steps: list[Step]) -> History:
        self.history.server_before = self._server()
        for step in self._play_together(steps):
            if not (self.history.unserved or self.history.unhealthy):
                self.history.note(f"{step} is played alone")
                self._play_together([step._replace(gap_s=0)])
        self.history.server_after = self._server()
        self.observer.check()
        return self.history

    def _server(self) -> Server:
        return Server(self.observer.active, self.stage.pid(self.observer.active, self.stage.service.pid_command))

    def _play_together(self, steps: list[Step]) -> list[Step]:
        """Returns the steps that the others may have kept from taking effect."""
        self.scene.has_several_steps, self.steps_begun = len(steps) > 1, 0
        self.scene.is_aborted.clear()
        prevented = self._inject_all(steps)
        self._recover_without_dead_hosts()
        self._clear_failures()
        self._recover()
        return prevented

    def _inject_all(self, steps: list[Step]) -> list[Step]:
        with futures.ThreadPoolExecutor(len(steps)) as pool:
            try:
                running = []
                for step in steps:
                    time.sleep(step.gap_s)
                    self.steps_begun += 1
                    running.append(pool.submit(self._is_prevented, step))
                longest_s = max(step.seconds * len(step.roles) for step in steps)
                if futures.wait(running, PATIENCE_S + longest_s + self.limit_s).not_done:
                    self.history.unhealthy = f"a shutdown or a daemon's start took more than {self.limit_s:.0f} s"
            finally:
                self.scene.is_aborted.set()
        self.history.note("the steps have ended")
        return [step for step, one in zip(steps, running, strict=True) if one.result()]

    def _is_prevented(self, step: Step) -> bool:
        """Tries the step until it takes effect. Returns true if it has not, and another step may be the reason."""
        gives_up_at = time.monotonic() + PATIENCE_S
        while True:
            try:
                self._inject(step, [self.roles.get(role, self.observer.active) for role in step.roles])
                return False
            except NoEffectError as error:
                self.history.note(f"{step.fault} had no effect: {error}")
                if self.steps_begun == 1:
                    self.history.without_effect.append(f"{step.fault}: {error}")
                    return False
            if time.monotonic() > gives_up_at or self.scene.is_aborted.wait(RETRY_PAUSE_S):
                return True

    def _inject(self, step: Step, hosts: list[str]) -> None:
        fault, host = FAULTS[step.fault], hosts[0]
        pid = self.stage.init(host)
        with self.injecting:
            self._require_sound(step, hosts)
            injection = Injection(step.fault, tuple(hosts), fault.harm, time.monotonic(), tolerated_s=fault.tolerated_s)
            self.history.injections.append(injection)
        self.history.note(f"{step.fault} {' '.join(hosts)}")
        try:
            fault.action(self.scene, hosts, step.seconds)
        except LabError as error:
            # The host may lose its power between the test above and the fault.
            if self.stage.init(host) == pid or "does not run" not in str(error):
                raise
            raise NoEffectError(f"{host} is off") from error
        finally:
            injection.ended = time.monotonic()
        self.history.note(f"{step.fault} {' '.join(hosts)} has ended")

    def _require_sound(self, step: Step, hosts: list[str]) -> None:
        """A fault changes nothing on a host that is off, or that has it already. A host that is off can still die."""
        if step.fault == "dead":
            require(hosts[0] not in self.stage.switch.broken, f"{hosts[0]} is dead already")
        else:
            enough = any if FAULTS[step.fault].target is Target.ALL else all
            require(enough(map(self.stage.is_awake, hosts)), "its host is off or paused")
        in_force = [(one.name, one.hosts) for one in self.history.injections if one.ended == math.inf]
        require((step.fault, tuple(hosts)) not in in_force, "the same fault is still in force")

    def _recover_without_dead_hosts(self) -> None:
        switch = self.stage.switch
        dead = sorted(switch.broken)
        if dead:
            self._serve_without(dead)
        switch.broken.clear()
        for host in dead:
            if self.stage.init(host):
                self.history.without_effect.append(f"dead: {host} has power again")
            self.history.note(f"{host} is repaired")
            self.stage.power_on(host)

    def _serve_without(self, dead: list[str]) -> None:
        deaths, repair_at = self.history.deaths[-len(dead) :], time.monotonic() + DEAD_S
        if self.scene.undo and not self.stage.manager.has_fencing:
            # A node that is alone without proof refuses the administrator's changes.
            self.scene.undo[:0] = [self.scene.commands.confirm_off.format(host=host) for host in dead]
        while time.monotonic() < repair_at - STEADY_S:
            self._is_undone()
            time.sleep(RETRY_PAUSE_S)
        excuse = waiver(self.history, deaths)
        # Even under a waiver, a cluster that serves must have every row.
        if self._stays(self._is_undone, STEADY_S, self.observer.read_rows, 2 * STEADY_S if excuse else self.limit_s):
            return
        if excuse:
            self.history.waived = excuse
        else:
            self.history.unserved = f"for {self.limit_s:.0f} s while only {', '.join(dead)} was dead"

    def _clear_failures(self) -> None:
        """The service must first recover despite its ban."""
        if sum(one.name in ("kill", "freeze") for one in self.history.injections) >= MIGRATION_THRESHOLD:
            if not self._stays(self._is_undone, STEADY_S):
                self.history.unserved = f"for {self.limit_s:.0f} s after {MIGRATION_THRESHOLD} failures of the service"
            self.scene.undo.append(self.scene.commands.cleanup)

    def _recover(self) -> None:
        if self._stays(self._is_settled, STEADY_S, self.observer.read_rows):
            self.history.note("the cluster has recovered")
        elif self.observer.is_served_since(time.monotonic() - STEADY_S):
            self.history.unhealthy = f"after {self.limit_s:.0f} s: {self._states()}"
            self.observer.read_rows()
        elif not self.history.unserved:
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

    def _stays(
        self, condition: Callable[[], bool], seconds: float, then: Callable[[], bool] = lambda: True, limit_s: float = 0
    ) -> bool:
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
            return wait("the cluster", has_stayed, every=1, limit=limit_s or self.limit_s)
        except LabError:
            return False
