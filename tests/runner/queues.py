"""Runs the areas of the full tier in several queues side by side, because labs mostly wait."""

import os
import threading
from collections.abc import Callable

from runner.tiers import Suite

# The simulations get the CPU time that the labs leave. The areas that install or rebuild artifacts/ha_*.deb must share
# a queue. The areas that are not listed form one more queue. A third queue of labs would starve the daemons on two
# cores, and they would be fenced.
BACKGROUND = "simulations"
QUEUE_OF = {
    "full/sim": BACKGROUND,
    "full/model": BACKGROUND,
    "full/packages": "packages",
    "full/manual": "packages",
    "full/storage": "packages",
    "full/benchmarks": "packages",
    "full/databases Ha.Lab.Tests": "packages",
}
LOWEST_PRIORITY = 19


def run_side_by_side(suites: list[Suite], run: Callable[[Suite], None]) -> None:
    """Runs each suite once, in its queue's thread, and returns when all have finished."""
    errors: list[Exception] = []

    def work(queue: list[Suite], is_background: bool) -> None:
        if is_background:
            # On Linux the nice value belongs to a thread, and the thread's child processes inherit it.
            os.setpriority(os.PRIO_PROCESS, threading.get_native_id(), LOWEST_PRIORITY)
        try:
            for suite in queue:
                run(suite)
        except Exception as error:
            errors.append(error)

    queues: dict[str, list[Suite]] = {}
    for suite in suites:
        queues.setdefault(QUEUE_OF.get(suite.name) or QUEUE_OF.get(suite.tier, ""), []).append(suite)
    threads = [
        threading.Thread(target=work, args=(queue, name == BACKGROUND), daemon=True) for name, queue in queues.items()
    ]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if errors:
        raise errors[0]
