"""Runs the areas of the full tier one after another, with the simulations in the background."""

import os
import threading
from collections.abc import Callable

from runner.tiers import Suite

# These run in virtual time, so they can use the CPU time that the labs leave. The other areas cannot overlap: each runs
# up to two labs at once, and more labs would delay the daemons on two cores until they are fenced.
BACKGROUND = ("full/sim", "full/model")
LOWEST_PRIORITY = 19


def run_areas(suites: list[Suite], run: Callable[[Suite], None]) -> None:
    """Runs each suite once, and returns when all have finished."""
    errors: list[Exception] = []

    def run_simulations() -> None:
        # On Linux the nice value belongs to a thread, and the thread's child processes inherit it.
        os.setpriority(os.PRIO_PROCESS, threading.get_native_id(), LOWEST_PRIORITY)
        try:
            for suite in suites:
                if suite.tier in BACKGROUND:
                    run(suite)
        except Exception as error:
            errors.append(error)

    background = threading.Thread(target=run_simulations, daemon=True)
    background.start()
    for suite in suites:
        if suite.tier not in BACKGROUND:
            run(suite)
    background.join()
    if errors:
        raise errors[0]
