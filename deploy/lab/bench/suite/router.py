"""Measures the outage of a standalone virtual router."""

from collections.abc import Iterator
from contextlib import contextmanager

from hosts.vrrplab import Bench
from labs import LabError

from bench.moves import Moves
from bench.suite.results import Figures
from bench.suite.trial import Trial

DEFAULT_INTERVAL_MS = 1000


@contextmanager
def _lab_errors() -> Iterator[None]:
    """vrrplab reports a failure as an exit with a message. An exit with a number comes from a signal."""
    try:
        yield
    except SystemExit as error:
        if isinstance(error.code, str):
            raise LabError(error.code) from error
        raise


class RouterTrial(Trial):
    bench: Bench | None = None
    moves: Moves | None = None

    def measure(self, event: str, phase: float) -> Figures:
        # Both products react to repeated kills: keepalived delays each further restart, and ha stops restarting.
        if event == "daemon":
            self.close()
        with _lab_errors():
            moves = self.moves or self._start()
            moves.found.clear()
            moves.play(event, phase)
        return {"outage_s": moves.found[0]["gap"] / 1000}

    def close(self) -> None:
        try:
            if self.moves:
                with _lab_errors():
                    self.moves.down()
        finally:
            if self.bench:
                self.bench.down()
            self.bench = self.moves = None

    def _start(self) -> Moves:
        self.bench = Bench(self.prefix, f"{self.program}/ha")
        daemon = "ours" if self.series.is_ours else self.series.product
        self.moves = Moves(self.bench, daemon, self.series.timeout_ms or DEFAULT_INTERVAL_MS, plain=False)
        self.moves.up()
        return self.moves
