"""Repeats the events of a series, and records each result or failure."""

import subprocess
from abc import ABC, abstractmethod
from contextlib import suppress

from bench.suite import baseline, machine
from bench.suite.plan import Series
from bench.suite.results import Cell, Figures, Settings


class Trial(ABC):
    """The hosts of one series."""

    def __init__(self, series: Series, settings: Settings, prefix: str) -> None:
        self.series, self.settings, self.prefix = series, settings, prefix
        self.program = settings.baseline if series.product == "baseline" else settings.program
        self.runs = baseline.compared_runs(settings) if series.is_compared else settings.runs

    @abstractmethod
    def measure(self, event: str, phase: float) -> Figures:
        """Creates or repairs the cluster if necessary, and measures one event.

        The phase, from 0 to 1, spreads the runs evenly over a monitor or advertisement interval."""

    @abstractmethod
    def close(self) -> None:
        """Removes the hosts. A later measurement creates new ones."""


def repeat(trial: Trial, lab_error: type[Exception]) -> dict[str, Cell]:
    """A failure ends the runs of its event, and the next event starts on new hosts."""
    cells = {event: Cell() for event in trial.series.events}
    try:
        for event, cell in cells.items():
            try:
                for run in range(trial.runs):
                    ticks = machine.ticks()
                    figures = trial.measure(event, (run + 0.5) / trial.runs)
                    cell.runs.append(figures | {"busy_percent": machine.busy_percent(ticks)})
                    text = ", ".join(f"{name} {value:.4g}" for name, value in cell.runs[-1].items())
                    print(f"{trial.series.setup} {event}: {text}", flush=True)
            except (lab_error, OSError, ValueError, subprocess.SubprocessError) as error:
                cell.error = str(error) or repr(error)
                print(f"{trial.series.setup} {event} FAILED: {cell.error}", flush=True)
                # A daemon that has failed does not stop cleanly either.
                with suppress(lab_error):
                    trial.close()
    finally:
        trial.close()
    return cells
