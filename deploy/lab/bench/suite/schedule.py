"""Runs the series that must be alone one after the other, and then the rest in parallel lanes."""

import multiprocessing
import os
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from string import ascii_lowercase

from labs import LabError

from bench.suite import machine
from bench.suite.cost import CostTrial
from bench.suite.database import DatabaseTrial
from bench.suite.faults import FaultTrial
from bench.suite.large import LargeTrial
from bench.suite.pair import PairTrial
from bench.suite.plan import Series
from bench.suite.results import Cell, Settings
from bench.suite.router import RouterTrial
from bench.suite.service import ServiceTrial
from bench.suite.trial import Trial, repeat

TRIALS: dict[str, Callable[[Series, Settings, str], Trial]] = {
    "service": ServiceTrial,
    "pair": PairTrial,
    "postgresql": DatabaseTrial,
    "redis": DatabaseTrial,
    "mariadb": DatabaseTrial,
    "vrrp": RouterTrial,
    "cost": CostTrial,
    "large": LargeTrial,
    "random": FaultTrial,
}
# A series, its cells by event, and its duration in seconds.
Outcome = tuple[Series, dict[str, Cell], float]


def run(planned: list[Series], settings: Settings, prefix: str, on_outcome: Callable[[Outcome], None]) -> None:
    for series in planned:
        if not series.may_overlap:
            on_outcome(_measure(TRIALS[series.section](series, settings, prefix)))
    trials = list(_overlapping(planned, settings, prefix))
    with multiprocessing.get_context("fork").Pool(settings.lanes, _start_lane) as pool:
        for series, cells, seconds in pool.imap_unordered(_measure, trials):
            for cell in cells.values():
                cell.has_overlapped = min(settings.lanes, len(trials)) > 1
            on_outcome((series, cells, seconds))
        pool.close()
        pool.join()


def _start_lane() -> None:
    # After Ctrl-C, a detached lane gets only the pool's SIGTERM, so no second signal interrupts its cleanup.
    os.setsid()
    # The clients get the priority that host-init gives the hosts. Otherwise other lanes' hosts would starve them.
    with suppress(OSError):
        Path("/proc/self/autogroup").write_text("-10", encoding="utf8")


def _overlapping(planned: list[Series], settings: Settings, prefix: str) -> Iterator[Trial]:
    for index, series in enumerate(series for series in planned if series.may_overlap):
        yield TRIALS[series.section](series, settings, prefix + ascii_lowercase[index])


def _measure(trial: Trial) -> Outcome:
    began_at = time.monotonic()
    if packages := machine.missing(trial.series, trial.settings.versions):
        error = f"Packages are missing. To install them, run deploy/need {' '.join(packages)}"
        cells = {event: Cell(error=error, is_installed=False) for event in trial.series.events}
    else:
        cells = repeat(trial, LabError)
    return trial.series, cells, round(time.monotonic() - began_at)
