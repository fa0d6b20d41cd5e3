"""Keeps the measured time of each suite, and the committed table of each area's minutes."""

import os
import threading
import time
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

from runner import store
from runner.errors import UsageError
from runner.paths import ARTIFACTS, TESTS
from runner.stage import Stage
from runner.tiers import Suite

TABLE = TESTS / "times.txt"
MEASURED = ARTIFACTS / "test-times.json"
# For a new area that has no row yet. About the median of the others.
DEFAULT_MINUTES = 20

_lock = threading.Lock()


@dataclass(frozen=True)
class Row:
    minutes: int
    source: str


def read_minutes(table: Path = TABLE) -> dict[str, int]:
    return defaultdict(lambda: DEFAULT_MINUTES, {area: row.minutes for area, row in _read_rows(table).items()})


def record(stage: Stage, measured: Path = MEASURED) -> None:
    """Keeps a suite's time, unless a failure or a skipped test has distorted it."""
    if not stage.failed and not stage.skipped:
        source = f"measured on {time.strftime('%Y-%m-%d')}, {len(os.sched_getaffinity(0))} cores"
        with _lock:
            store.save(measured, store.load(measured) | {stage.name: [round(stage.seconds), source]})


def update_table(suites: list[Suite], table: Path = TABLE, measured: Path = MEASURED) -> list[str]:
    """Rewrites the row of each area whose suites all have a measured time. Returns one line for each such area."""
    times, old = store.load(measured), _read_rows(table)
    rows, changes = {}, []
    for area in dict.fromkeys(suite.area for suite in suites):
        names = [suite.name for suite in suites if suite.area == area]
        if all(name in times for name in names):
            rows[area] = Row(max(1, round(sum(times[name][0] for name in names) / 60)), times[names[-1]][1])
            changes.append(f"{area}: {rows[area].minutes} min" + (f", was {old[area].minutes}" if area in old else ""))
        elif area in old:
            rows[area] = old[area]
    if not changes:
        raise UsageError("No area has a measured time in this checkout. Run ./test full or ./test full AREA first.")
    header = [line for line in table.read_text(encoding="utf8").splitlines() if line.startswith("#")]
    lines = [f"{area:12} {row.minutes:8}  {row.source}" for area, row in rows.items()]
    table.write_text("\n".join([*header, *lines, ""]), encoding="utf8")
    return changes


def _read_rows(table: Path) -> dict[str, Row]:
    rows = {}
    for number, line in enumerate(table.read_text(encoding="utf8").splitlines(), 1):
        if line.strip() and not line.startswith("#"):
            match line.split(maxsplit=2):
                case [area, minutes, source] if minutes.isdecimal() and int(minutes) > 0:
                    rows[area] = Row(int(minutes), source)
                case _:
                    raise UsageError(f"tests/{table.name}:{number}: Expected an area, its minutes and their source.")
    return rows
