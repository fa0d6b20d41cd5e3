"""Schedules the areas of the full tier, which has too many labs to run them all at once on two cores."""

import os
import threading
from collections.abc import Callable
from concurrent.futures import Future

from runner.tiers import Suite

# These run in virtual time, so they can use the CPU time that the labs leave.
BACKGROUND = ("full/sim", "full/model")
LOWEST_PRIORITY = 19

# These two queues run side by side at the end. The areas that use or rebuild artifacts/ha_*.deb must share a queue.
# All other areas run alone, because their daemons would be fenced or their devices time out beside further labs.
LAST_QUEUES = (
    ("full/benchmarks", "full/packages"),
    ("full/vrrp", "full/routed", "full/integration", "full/matrix", "full/pacemaker"),
)


def run_areas(suites: list[Suite], run: Callable[[Suite], None]) -> None:
    """Runs each suite once, and returns when all have finished."""
    background = _start([suite for suite in suites if suite.tier in BACKGROUND], run, LOWEST_PRIORITY)
    for suite in suites:
        if not any(suite.tier in tiers for tiers in (BACKGROUND, *LAST_QUEUES)):
            run(suite)
    last = [_start([suite for suite in suites if suite.tier in tiers], run, 0) for tiers in LAST_QUEUES]
    for queue in (*last, background):
        queue.result()


def _start(suites: list[Suite], run: Callable[[Suite], None], niceness: int) -> Future[None]:
    """Runs the suites in a daemon thread, so that an interruption does not wait for them."""
    done: Future[None] = Future()

    def work() -> None:
        try:
            # On Linux the nice value belongs to a thread, and the thread's child processes inherit it.
            os.nice(niceness)
            for suite in suites:
                run(suite)
            done.set_result(None)
        except Exception as error:
            done.set_exception(error)

    threading.Thread(target=work, daemon=True).start()
    return done
