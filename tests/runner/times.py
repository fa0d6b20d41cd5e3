"""Keeps the measured time of each stage, and the committed table tests/times.txt."""

import threading
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from runner import store
from runner.errors import UsageError
from runner.jobs import CORES, Job
from runner.paths import ARTIFACTS, TESTS
from runner.stage import Stage
from runner.tiers import LAB_PROJECT

TABLE = TESTS / "times.txt"
MEASURED = ARTIFACTS / "test-times.json"
# A stage that found its result in place says nothing about a fresh machine. A lab test that is this short is not worth
# a process of its own.
SHORTEST_SECONDS = 10

_lock = threading.Lock()


@dataclass(frozen=True)
class Row:
    seconds: int
    source: str


def read_seconds(table: Path = TABLE) -> dict[str, int]:
    return {name: row.seconds for name, row in _read_rows(table).items()}


def record(stage: Stage, measured: Path = MEASURED) -> None:
    """Keeps the time of the build, of lint or of a preparation."""
    if not stage.failed and stage.seconds >= SHORTEST_SECONDS:
        _save({stage.name: stage.seconds}, measured)


def record_job(job: Job, stage: Stage, measured: Path = MEASURED) -> None:
    """Keeps a job's time, or that of each of its lab tests, unless a failure or a skipped test has distorted it."""
    if stage.failed or stage.skipped:
        return
    if job.suite.project == LAB_PROJECT:
        by_test = Counter[str]()
        for result in stage.results:
            by_test[f"{job.suite.tier} {result.method}"] += round(result.seconds)
        _save({name: seconds for name, seconds in by_test.items() if seconds >= SHORTEST_SECONDS}, measured)
    else:
        # A background job waits for the others, so only its CPU time says how long it would take alone.
        _save({job.name: stage.cpu_seconds / CORES if job.is_background else stage.seconds}, measured)


def update_table(table: Path = TABLE, measured: Path = MEASURED) -> list[str]:
    """Writes the measured times into the table, and drops the rows of lab tests that no longer exist."""
    times, old = store.load(measured), _read_rows(table)
    if not times:
        raise UsageError("No time has been measured in this checkout. Run ./test or ./test full first.")
    rows = old | {name: Row(seconds, "measured") for name, seconds in times.items()}
    sources = "".join(file.read_text(encoding="utf8") for file in (TESTS / LAB_PROJECT).glob("*.cs"))
    header = [line for line in table.read_text(encoding="utf8").splitlines() if line.startswith("#")]
    names = sorted(name for name in rows if not _is_removed_test(name, sources))
    lines = [f"{rows[name].seconds:9}  {rows[name].source}  {name}" for name in names]
    table.write_text("\n".join([*header, *lines, ""]), encoding="utf8")
    return [f"{name}: {times[name]} s" + (f", was {old[name].seconds}" if name in old else "") for name in times]


def _is_removed_test(name: str, sources: str) -> bool:
    test_class, _, method = name.partition(" ")[2].partition(".")
    return test_class.endswith("Tests") and not (f"class {test_class}" in sources and f" {method}(" in sources)


def _save(times: Mapping[str, float], measured: Path) -> None:
    with _lock:
        store.save(measured, store.load(measured) | {name: max(1, round(seconds)) for name, seconds in times.items()})


def _read_rows(table: Path) -> dict[str, Row]:
    rows = {}
    for number, line in enumerate(table.read_text(encoding="utf8").splitlines(), 1):
        if line.strip() and not line.startswith("#"):
            match line.split(maxsplit=2):
                case [seconds, "measured" | "estimate" as source, name] if seconds.isdecimal():
                    rows[name] = Row(int(seconds), source)
                case _:
                    raise UsageError(f"tests/{table.name}:{number}: Expected seconds, their source and a stage.")
    return rows
