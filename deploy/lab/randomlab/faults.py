"""The faults. To add one, write a function that causes it and returns when it has ended. Its docstring is its help."""

import math
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from enum import Enum, auto

from pghosts import run
from sitelab.site import address_of

from randomlab.history import Harm
from randomlab.scene import Scene

# It takes the hosts of its step, and the step's seconds.
Action = Callable[[Scene, list[str], int], None]
LOSS_PERCENT = 20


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


def _hold(scene: Scene, seconds: int, begin: tuple[str, ...], end: tuple[str, ...]) -> None:
    """Runs two commands of deploy/lab/debian, with a pause between them."""
    scene.stage.debian(*begin)
    scene.sleep(seconds)
    scene.stage.debian(*end)


def _drop(scene: Scene, seconds: int, *matches: str) -> None:
    """Drops frames in the cluster's switch. The client's frames pass only one of the two hooks."""
    table = f"table bridge fault{threading.get_native_id()}"
    rules = "".join(f"{match} drop; " for match in matches)
    chains = (f"chain {hook}_ {{ type filter hook {hook} priority 0; {rules}}}; " for hook in ("input", "postrouting"))
    run(*scene.stage.outside, "nft", f"{table} {{ {''.join(chains)}}}")
    scene.sleep(seconds)
    run(*scene.stage.outside, "nft", f"delete {table}")


@fault(4, Target.HOST, Harm.HOST, (2, 30))
def cut(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The host loses power, and with it all unsynced writes. The cluster may switch it on early."""
    scene.stage.debian("cut", hosts[0])
    scene.sleep(seconds)
    scene.stage.power_on(hosts[0])


@fault(3, Target.HOST, Harm.HOST)
def dead(scene: Scene, hosts: list[str], _: int) -> None:
    """The host loses power, and cannot be switched on until the others serve clients without it."""
    with scene.stage.switch.outlets[hosts[0]]:
        scene.stage.switch.broken.add(hosts[0])
        scene.stage.debian("cut", hosts[0])


@fault(1, Target.ALL, Harm.HOST, (2, 10))
def blackout(scene: Scene, hosts: list[str], seconds: int) -> None:
    """All hosts lose power, and return one after the other."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda host: scene.stage.debian("cut", host), hosts))
    for host in hosts:
        scene.sleep(seconds)
        scene.stage.power_on(host)


@fault(3, Target.HOST, Harm.HOST)
def reboot(scene: Scene, hosts: list[str], _: int) -> None:
    """The host shuts down cleanly, and boots again."""
    host, pid = hosts[0], scene.stage.init(hosts[0])
    # systemd may end the command before it has answered, so its result says nothing.
    scene.run(host, "systemctl start --no-block --job-mode=replace-irreversibly poweroff.target")
    scene.until(lambda: scene.stage.init(host) != pid)
    scene.stage.power_on(host)


@fault(2, Target.HOST, Harm.NONE, (2, 5), tolerated_s=6.5)
def stun(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The host pauses for less than lost-after, as in a snapshot."""
    pause(scene, hosts, seconds)


@fault(3, Target.HOST, Harm.HOST, (9, 30))
def pause(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The host hangs, and continues later unless it was fenced."""
    _hold(scene, seconds, ("pause", hosts[0]), ("resume", hosts[0]))


@fault(2, Target.HOST, Harm.HOST, (3, 30))
def pull(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The host's cable is pulled. It still reaches the fence device."""
    _hold(scene, seconds, ("pull", hosts[0]), ("plug", hosts[0]))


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


@fault(3, Target.LINK, Harm.HOST, (5, 35))
def oneway(scene: Scene, hosts: list[str], seconds: int) -> None:
    """Everything that the first host sends to the second is lost."""
    _drop(scene, seconds, f"ip saddr {address_of(hosts[0])} ip daddr {address_of(hosts[1])}")


@fault(1, Target.ALL, Harm.NETWORK, (3, 35))
def switch(scene: Scene, _: list[str], seconds: int) -> None:
    """The cluster's switch forwards nothing."""
    _hold(scene, seconds, ("pause", "switch"), ("resume", "switch"))


@fault(1, Target.ALL, Harm.NETWORK, (3, 35))
def network(scene: Scene, _: list[str], seconds: int) -> None:
    """The switch of the fence device also forwards nothing."""
    _hold(scene, seconds, ("pause", "network"), ("resume", "network"))


@fault(4, Target.ALL, Harm.NONE, (6, 12))
def slow_fence(scene: Scene, _: list[str], seconds: int) -> None:
    """The fence device takes this long for each request, until the round ends."""
    scene.stage.switch.delay_s = seconds


@fault(2, Target.HOST, Harm.HOST, (15, 35))
def full_state(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The disk with /var/lib/ha is full."""
    _hold(scene, seconds, ("fill-disk", hosts[0], "state"), ("free-disk", hosts[0]))


@fault(2, Target.SERVER, Harm.SERVICE, (15, 35))
def full_root(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The disk with the database, /etc and the logs is full. Afterward, the administrator clears the failures."""
    _hold(scene, seconds, ("fill-disk", hosts[0], "root"), ("free-disk", hosts[0]))
    scene.undo.append(scene.commands.cleanup)


@fault(1, Target.HOST, Harm.HOST, (5, 30))
def hung_state(scene: Scene, hosts: list[str], seconds: int) -> None:
    """Writes to /var/lib/ha hang."""
    _hold(scene, seconds, ("hang-disk", hosts[0]), ("release-disk", hosts[0]))


def _until_daemon_answers(scene: Scene, host: str, pid: int) -> None:
    stage = scene.stage
    scene.until(lambda: stage.init(host) != pid or stage.manager.state(stage, host))


# One of two nodes is fenced 16 s after its daemon has exited. A daemon answers some time before it has rejoined.
@fault(3, Target.HOST, Harm.NONE, tolerated_s=10)
def kill_daemon(scene: Scene, hosts: list[str], _: int) -> None:
    """The cluster's daemon is killed, and systemd starts it again."""
    pid = scene.stage.init(hosts[0])
    scene.signal(hosts[0], "KILL", scene.commands.daemon_pid)
    _until_daemon_answers(scene, hosts[0], pid)


@fault(2, Target.HOST, Harm.NONE, tolerated_s=180)
def restart_daemon(scene: Scene, hosts: list[str], _: int) -> None:
    """The administrator restarts the cluster's daemon."""
    pid = scene.stage.init(hosts[0])
    scene.run(hosts[0], scene.commands.restart_daemon)
    _until_daemon_answers(scene, hosts[0], pid)


@fault(2, Target.HOST, Harm.HOST, (5, 30))
def stop_daemon(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The cluster's daemon hangs, and continues later."""
    scene.signal(hosts[0], "STOP", scene.commands.daemon_pid)
    scene.sleep(seconds)
    scene.signal(hosts[0], "CONT", scene.commands.daemon_pid)


@fault(3, Target.ACTIVE, Harm.SERVICE)
def kill(scene: Scene, hosts: list[str], _: int) -> None:
    """The main process of the service is killed."""
    scene.signal(hosts[0], "KILL", scene.stage.service.pid_command)


@fault(2, Target.ACTIVE, Harm.SERVICE)
def freeze(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The service hangs. Pacemaker would never notice that of a systemd unit, so there it is killed."""
    if scene.stage.manager.notices_hangs:
        scene.signal(hosts[0], "STOP", scene.stage.service.pid_command, with_children=True)
    else:
        kill(scene, hosts, seconds)


@fault(3, Target.ACTIVE, Harm.MOVE)
def move(scene: Scene, hosts: list[str], _: int) -> None:
    """The administrator moves the service."""
    scene.undo.append(scene.commands.unmove)
    scene.run(hosts[0], scene.commands.move)


@fault(2, Target.SERVER, Harm.MOVE, (5, 25))
def drain(scene: Scene, hosts: list[str], seconds: int) -> None:
    """The administrator drains the host, and undrains it when all faults have ended."""
    scene.undo.append(scene.commands.undrain.format(host=hosts[0]))
    scene.run(hosts[0], scene.commands.drain.format(host=hosts[0]))
    scene.sleep(seconds)


@fault(2, Target.ACTIVE, Harm.SERVICE)
def restart(scene: Scene, hosts: list[str], _: int) -> None:
    """The administrator restarts the service, or all servers of a database in turn."""
    # A failover ends a rolling restart with a warning (docs/databases.md). Without another step, it must succeed.
    if scene.has_several_steps:
        scene.undo.append(scene.commands.end_restart)
    scene.run(hosts[0], scene.commands.restart)


@fault(1, Target.SERVER, Harm.NONE)
def apply(scene: Scene, hosts: list[str], _: int) -> None:
    """The administrator changes a description in the configuration."""
    scene.run(hosts[0], scene.commands.apply)
