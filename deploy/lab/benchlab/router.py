"""Measures the outage of a standalone virtual router."""

from labs import LabError
from moves import Moves
from vrrplab import Bench

from benchlab.results import Figures
from benchlab.trial import Trial

DEFAULT_INTERVAL_MS = 1000


class RouterTrial(Trial):
    bench: Bench | None = None
    moves: Moves | None = None

    def measure(self, event: str, phase: float) -> Figures:
        try:
            moves = self.moves or self._start()
            moves.found.clear()
            moves.play(event, phase)
        except SystemExit as error:
            # vrrplab reports a failure as an exit with a message. An exit with a number comes from a signal.
            if isinstance(error.code, str):
                raise LabError(error.code) from error
            raise
        return {"outage_s": moves.found[0]["gap"] / 1000}

    def close(self) -> None:
        try:
            if self.moves:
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
