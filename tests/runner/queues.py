"""Schedules the areas of the full tier, which has too many labs to run them all at once on two cores."""

import os
import threading
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial

from runner.tiers import Suite

# These run in virtual time, so they can use the CPU time that the labs leave.
BACKGROUND = ("full/sim", "full/model")
VIRTUAL_TIME_PROJECTS = ("Ha.Simulation.Tests", "Ha.Patched.Tests")
LOWEST_PRIORITY = 19

# These two queues run side by side at the end. The areas that use or rebuild artifacts/ha_*.deb must share a queue.
# All other areas run alone, because their daemons would be fenced or their devices time out beside further labs.
LAST_QUEUES = (
    ("full/benchmarks", "full/rivals", "full/packages", "full/pacemaker"),
    ("full/vrrp", "full/routed", "full/integration", "full/matrix"),
)


def run_areas(suites: list[Suite], run: Callable[[Suite], None]) -> None:
    """Runs each suite once, and returns when all have finished."""

    def run_queue(tiers: tuple[str, ...]) -> None:
        for suite in suites:
            if suite.tier in tiers:
                run(suite)

    background = start(partial(run_queue, BACKGROUND), LOWEST_PRIORITY)
    for suite in suites:
        if not any(suite.tier in tiers for tiers in (BACKGROUND, *LAST_QUEUES)):
            run(suite)
    last = [start(partial(run_queue, tiers)) for tiers in LAST_QUEUES]
    for queue in (*last, background):
        queue.result()


def is_gate_simulation(suite: Suite) -> bool:
    return suite.tier == "gate" and suite.project in VIRTUAL_TIME_PROJECTS


def yields_to_others(suite: Suite, suites: list[Suite]) -> bool:
    """Whether the suite gets only the CPU time that others leave, so that its duration says little about it."""
    return suite.tier in BACKGROUND and any(other.tier not in BACKGROUND for other in suites)


def start(work: Callable[[], None], niceness: int = 0) -> Future[None]:
    """Does the work in a daemon thread, so that an interruption does not wait for it."""
    done: Future[None] = Future()

    def guarded() -> None:
        try:
            # On Linux the nice value belongs to a thread, and the thread's child processes inherit it.
            os.nice(niceness)
            work()
            done.set_result(None)
        except Exception as error:
            done.set_exception(error)

    threading.Thread(target=guarded, daemon=True).start()
    return done
