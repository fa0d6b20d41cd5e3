"""Episodes of one to three overlapping faults on the hosts of deploy/lab/lab. Used by episodes and vip."""

import random
import signal
import threading
import time
from collections.abc import Callable, Mapping, Sequence

from labs import CUTS, Lab

# The seconds from the start of the episode, the kind, the host, and the duration in seconds.
Fault = tuple[float, str, str, float]
KILLED = {"corosync": "corosync -f", "program": "ha run", "real-time": "ha vrrp member"}
STOPPED = {"stopped-program": "ha run", "stopped-host": ""}


def draw(dice: random.Random, kinds: Sequence[str], hosts: list[str], latest_s: int, longest_s: int) -> list[Fault]:
    def fault() -> Fault:
        at = round(dice.uniform(0, latest_s), 2)
        return at, dice.choice(kinds), dice.choice(hosts), round(dice.uniform(0.5, longest_s), 2)

    return sorted(fault() for _ in range(dice.choice((1, 1, 2, 2, 3))))


def play(lab: Lab, plan: list[Fault], seconds: float, own_kinds: Mapping[str, Callable[[str], object]]) -> None:
    """Returns after `seconds`, and not before each fault that has a duration has ended."""
    began, timers = time.monotonic(), []

    def later(length: float, end: Callable[..., object], *words: object, **how: object) -> None:
        timers.append(threading.Timer(length, end, words, how))
        timers[-1].start()

    for at, kind, host, length in plan:
        time.sleep(max(0.0, began + at - time.monotonic()))
        if not lab.init(host):
            continue
        if kind in own_kinds:
            own_kinds[kind](host)
        elif kind == "power":
            lab.run("kill", host[1:], check=False)
        elif kind in KILLED:
            lab.kill(host, KILLED[kind])
        elif kind in STOPPED:
            lab.kill(host, STOPPED[kind], sent=signal.SIGSTOP)
            later(length, lab.kill, host, STOPPED[kind], sent=signal.SIGCONT)
        else:
            lab.run("cut", host[1:], *CUTS[kind], check=False)
            later(length, lab.run, "heal", host[1:], check=False)
    time.sleep(max(0.0, began + seconds - time.monotonic()))
    for timer in timers:
        timer.join()
