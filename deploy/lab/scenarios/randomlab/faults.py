"""The faults. To add one, write a function that causes it, raises NoEffectError unless it has seen its effect, and
returns when it has ended. Its docstring is its help. Then give it a bound in bounds.py."""

import math
import re
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from enum import Enum, auto

from hosts.debianhosts import address_of
from hosts.sitehosts import management_address_of
from hosts.system import run

from scenarios.randomlab import effects
from scenarios.randomlab.effects import require
from scenarios.randomlab.history import Death, Harm
from scenarios.randomlab.scene import Scene

# It takes the hosts of its step, and the step's seconds.
Action = Callable[[Scene, list[str], int], None]
LOSS_PERCENT = 20
STATE_DIRECTORY = "/var/lib/ha"


class Target(Enum):
    HOST = auto()
    SERVER = auto()  # A host that is no witness.
    ACTIVE = auto()
    LINK = auto()  # From one host to another.
    ALL = auto()


@dataclass(frozen=True)
class Fault:
    action: Action
    weight: int
    target: Target
    harm: Harm
    seconds: tuple[int, int]
    # With Harm.NONE: for how long the cluster must tolerate it at default settings, less a margin.
    tolerated_s: float


FAULTS: dict[str, Fault] = {}


def fault(
    weight: int, target: Target, harm: Harm, seconds: tuple[int, int] = (0, 0), tolerated_s: float = math.inf
) -> Callable[[Action], Action]:
    def register(action: Action) -> Action:
        FAULTS[action.__name__.replace("_", "-")] = Fault(action, weight, target, harm, seconds, tolerated_s)
        return action

    return register


def _drop(scene: Scene, seconds: int, *matches: str) -> None:
    """Drops frames in the cluster's switch. The client's frames pass only one of the two hooks."""
    table = f"table bridge fault{threading.get_native_id()}"
    rules = "".join(f"{match} counter drop; " for match in matches)
    chains = (f"chain {hook}_ {{ type filter hook {hook} priority 0; {rules}}}; " for hook in ("input", "postrouting"))
    run(*scene.stage.client, "nft", f"{table} {{ {''.join(chains)}}}")
    scene.sleep(seconds)
    counters = re.findall(r"counter packets (\d+)", run(*scene.stage.client, "nft", f"list {table}"))
    run(*scene.stage.client, "nft", f"delete {table}")
    require(any(map(int, counters)), "no frame was dropped")


def _cut(scene: Scene, host: str) -> None:
    pid = scene.stage.init(host)
    scene.stage.debian("cut", host)
    require(not pid or scene.stage.init(host) != pid, f"{host} still runs")


@fault(4, Target.HOST, Harm.HOST, (2, 30))
def cut(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The host loses power, and with it all unsynced writes. The cluster may switch it on early."""
    _cut(scene, hosts[0])
    scene.sleep(seconds)
    scene.stage.power_on(hosts[0])


@fault(3, Target.HOST, Harm.HOST)
def dead(scene: Scene, hosts: list[str], _: int) -> None:
    """The host loses power, and cannot be switched on for a minute, and until the others serve clients without it."""
    was_healthy = scene.stage.manager.state(scene.stage, hosts[0]) == "HEALTHY"
    with scene.stage.switch.outlets[hosts[0]]:
        scene.stage.switch.broken.add(hosts[0])
        _cut(scene, hosts[0])
        scene.history.deaths.append(Death(hosts[0], time.monotonic(), was_healthy))


@fault(1, Target.ALL, Harm.HOST, (2, 10))
def blackout(scene: Scene, hosts: list[str], seconds: int) -> None:
    """All hosts lose power, and return one after the other."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda host: _cut(scene, host), hosts))
    for host in hosts:
        scene.sleep(seconds)
        scene.stage.power_on(host)


@fault(3, Target.HOST, Harm.HOST)
def reboot(scene: Scene, hosts: list[str], _: int) -> None:
    """The host shuts down cleanly, and boots again."""
    host, pid = hosts[0], scene.stage.init(hosts[0])
    # systemd may end the command before it has answered, so its exit status says nothing.
    output = scene.run(host, "systemctl start --no-block --job-mode=replace-irreversibly poweroff.target")[1]
    require("Failed to connect to" not in output, f"{host} is still booting")
    require(scene.until(lambda: scene.stage.init(host) != pid), f"{host} still runs")
    scene.stage.power_on(host)


@fault(2, Target.HOST, Harm.NONE, (2, 5), tolerated_s=6.5)
def stun(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The host pauses for less than lost-after, as in a snapshot."""
    pause(scene, hosts, seconds)


@fault(3, Target.HOST, Harm.HOST, (9, 30))
def pause(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The host hangs, and continues later unless it was fenced."""
    host, pid = hosts[0], scene.stage.init(hosts[0])
    with scene.holding(seconds, ("pause", host), ("resume", host)):
        require(not scene.stage.answers(address_of(host)), f"{host} still answers")
        require(scene.until(lambda: effects.is_frozen(pid), seconds), f"the processes of {host} still run")


@fault(2, Target.HOST, Harm.HOST, (3, 30))
def pull(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The host's cable is pulled. It still reaches the fence device."""
    with scene.holding(seconds, ("pull", hosts[0]), ("plug", hosts[0])):
        require(effects.has_lost_carrier(scene.stage.init(hosts[0])), f"{hosts[0]} still has its carrier")


@fault(1, Target.HOST, Harm.HOST, (5, 35))
def isolate(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The host keeps its carrier, but nothing passes its switch port."""
    _drop(scene, seconds, f"iifname port{hosts[0][1]}", f"oifname port{hosts[0][1]}")


@fault(1, Target.HOST, Harm.HOST, (5, 35))
def deaf(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The host receives nothing, from its peers or from the client."""
    _drop(scene, seconds, f"oifname port{hosts[0][1]}")


@fault(1, Target.HOST, Harm.HOST, (5, 35))
def mute(scene: Scene, hosts: list[str], seconds: int) -> None:
    """Everything that the host sends is lost."""
    _drop(scene, seconds, f"iifname port{hosts[0][1]}")


@fault(3, Target.HOST, Harm.HOST, (10, 35))
def loss(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The host's switch port loses 20 % of the packets in each direction."""
    chance = f"numgen random mod 100 < {LOSS_PERCENT}"
    _drop(scene, seconds, f"iifname port{hosts[0][1]} {chance}", f"oifname port{hosts[0][1]} {chance}")


@fault(3, Target.LINK, Harm.LINK, (5, 35))
def oneway(scene: Scene, hosts: list[str], seconds: int) -> None:
    """Everything that the first host sends to the second is lost."""
    _drop(scene, seconds, f"ip saddr {address_of(hosts[0])} ip daddr {address_of(hosts[1])}")


@fault(1, Target.ALL, Harm.NETWORK, (3, 35))
def switch(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The cluster's switch forwards nothing."""
    with scene.holding(seconds, ("pause", "switch"), ("resume", "switch")):
        require(not scene.stage.answers(*map(address_of, hosts)), "a host still answers")


@fault(1, Target.ALL, Harm.NETWORK, (3, 35))
def network(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The switch of the fence device also forwards nothing."""
    with scene.holding(seconds, ("pause", "network"), ("resume", "network")):
        addresses = [*map(address_of, hosts), *map(management_address_of, hosts)]
        require(not scene.stage.answers(*addresses), "a host still answers")


@fault(4, Target.ALL, Harm.NONE, (6, 12))
def slow_fence(scene: Scene, _: list[str], seconds: int) -> None:
    """The fence device takes this long for each request, until the round ends."""
    scene.stage.switch.delay_s = seconds
    require(scene.stage.power_status_s() >= seconds, "the device answered sooner")


def _fill(scene: Scene, host: str, seconds: int, disk: str, directory: str) -> None:
    with scene.holding(seconds, ("fill-disk", host, disk), ("free-disk", host)):
        require(effects.is_full(scene.stage.init(host), directory), f"{directory} still has room")


@fault(2, Target.HOST, Harm.HOST, (15, 35))
def full_state(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The disk with /var/lib/ha is full."""
    _fill(scene, hosts[0], seconds, "state", STATE_DIRECTORY)


@fault(2, Target.SERVER, Harm.SERVICE, (15, 35))
def full_root(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The disk with the database, /etc and the logs is full. Afterward, the administrator clears the failures."""
    scene.undo.append(scene.commands.cleanup)
    _fill(scene, hosts[0], seconds, "root", "/etc")


@fault(1, Target.HOST, Harm.HOST, (5, 30))
def hung_state(scene: Scene, hosts: list[str], seconds: int) -> None:
    """Writes to /var/lib/ha hang."""
    host = hosts[0]
    with ThreadPoolExecutor() as pool, scene.holding(seconds, ("hang-disk", host), ("release-disk", host)):
        write = pool.submit(effects.write_to, scene.stage.init(host), STATE_DIRECTORY)
        require(not scene.until(write.done, 1), "a write has returned")


def _kill(scene: Scene, host: str, pid_command: str) -> None:
    pid, state = scene.process(host, pid_command)
    scene.command(host, f"kill -KILL {pid}")
    scene.expect(lambda: not state(), "the process still runs")


def _until_daemon_answers(scene: Scene, host: str, pid: int) -> None:
    stage = scene.stage
    scene.until(lambda: stage.init(host) != pid or stage.manager.state(stage, host))


# One of two nodes is fenced 16 s after its daemon has exited. A daemon answers some time before it has rejoined.
@fault(3, Target.HOST, Harm.NONE, tolerated_s=10)
def kill_daemon(scene: Scene, hosts: list[str], _: int) -> None:
    """The cluster's daemon is killed, and systemd starts it again."""
    pid = scene.stage.init(hosts[0])
    _kill(scene, hosts[0], scene.commands.daemon_pid)
    _until_daemon_answers(scene, hosts[0], pid)


@fault(2, Target.HOST, Harm.NONE, tolerated_s=180)
def restart_daemon(scene: Scene, hosts: list[str], _: int) -> None:
    """The administrator restarts the cluster's daemon."""
    pid = scene.stage.init(hosts[0])
    _, state = scene.process(hosts[0], scene.commands.daemon_pid)
    scene.command(hosts[0], scene.commands.restart_daemon)
    require(scene.until(lambda: not state()), "the old daemon still runs")
    _until_daemon_answers(scene, hosts[0], pid)


@fault(2, Target.HOST, Harm.HOST, (5, 30))
def stop_daemon(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The cluster's daemon hangs, and continues later."""
    pid, state = scene.process(hosts[0], scene.commands.daemon_pid)
    scene.command(hosts[0], f"kill -STOP {pid}")
    ends_at = time.monotonic() + seconds
    has_stopped = scene.until(lambda: state() == "T", seconds)
    scene.sleep(ends_at - time.monotonic())
    if state():
        scene.run(hosts[0], f"kill -CONT {pid}")
    require(has_stopped, "the daemon still runs")


@fault(3, Target.ACTIVE, Harm.SERVICE)
def kill(scene: Scene, hosts: list[str], _: int) -> None:
    """The main process of the service is killed."""
    _kill(scene, hosts[0], scene.stage.service.pid_command)


@fault(2, Target.ACTIVE, Harm.SERVICE)
def freeze(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The service hangs. Pacemaker would never notice that of a systemd unit, so there it is killed."""
    if scene.stage.manager.notices_hangs:
        pid, state = scene.process(hosts[0], scene.stage.service.pid_command)
        # A child may exit meanwhile, so the command's result says nothing.
        scene.run(hosts[0], f"kill -STOP {pid} $(pgrep -P {pid})")
        scene.expect(lambda: state() == "T", "the service still runs")
    else:
        kill(scene, hosts, seconds)


@fault(3, Target.ACTIVE, Harm.MOVE)
def move(scene: Scene, hosts: list[str], _: int) -> None:
    """The administrator moves the service."""
    others = [host for host in scene.stage.servers if host != hosts[0]]
    require(any(map(scene.stage.is_awake, others)), "no other server is awake")
    scene.undo.append(scene.commands.unmove)
    scene.command(hosts[0], scene.commands.move)
    scene.expect(lambda: scene.observer.active in others, f"the service stayed on {hosts[0]}")


@fault(2, Target.SERVER, Harm.MOVE, (5, 25))
def drain(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The administrator drains the host, and undrains it when all faults have ended."""
    stage, host = scene.stage, hosts[0]
    require(not stage.manager.is_drained(stage, host), f"{host} is drained already")
    scene.undo.append(scene.commands.undrain.format(host=host))
    # The command also fails if another fault delays the move.
    output = scene.run(host, scene.commands.drain.format(host=host))[1]
    require(stage.manager.is_drained(stage, host), f"{host} is not drained: {output[-300:]!r}")
    scene.sleep(seconds)


@fault(2, Target.ACTIVE, Harm.SERVICE)
def restart(scene: Scene, hosts: list[str], _: int) -> None:
    """The administrator restarts the service, or all servers of a database in turn."""
    # A failover ends a rolling restart with a warning (docs/databases.md). Without another step, it must succeed.
    if scene.has_several_steps:
        scene.undo.append(scene.commands.end_restart)
    _, state = scene.process(hosts[0], scene.stage.service.pid_command)
    scene.command(hosts[0], scene.commands.restart)
    scene.expect(lambda: not state(), "the old process still runs")


@fault(1, Target.SERVER, Harm.NONE)
def apply(scene: Scene, hosts: list[str], _: int) -> None:
    """The administrator changes a description in the configuration."""
    text = f"n{time.monotonic_ns()}"
    scene.command(hosts[0], scene.commands.apply.format(text=text))
    scene.expect(lambda: text in scene.stage.attempt(hosts[0], scene.commands.show)[1], "the description is the same")
