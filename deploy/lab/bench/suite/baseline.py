"""Compares this build with another build of HaCluster."""

from statistics import median

from bench.suite.plan import EVENTS, FAILURES, HOST_FAILURES, ROUTER_EVENTS
from bench.suite.results import Cell, Results, Settings
from bench.suite.summary import describe, is_complete, ratio

WORSE, UNKNOWN = "WORSE", "no verdict"
# With 3 runs and normally distributed times, about half of all comparisons of a build with itself would have a row
# that is worse. With 5, about one in thirty would.
FEWEST_RUNS = 5
ROWS = (
    *(("service", event, "outage_s") for event in EVENTS),
    *(("service", event, "after_fencing_s") for event in HOST_FAILURES),
    *(("postgresql", event, "outage_s") for event in EVENTS),
    *((section, event, "outage_s") for section in ("redis", "mariadb") for event in FAILURES),
    *(("vrrp", event, "outage_s") for event in ROUTER_EVENTS),
    *(("large", "scale", figure) for figure in ("form_s", "form_cpu_s", "start_s", "start_cpu_s", "after_fencing_s")),
)


def compared_runs(settings: Settings) -> int:
    return max(settings.runs, FEWEST_RUNS) if settings.baseline else settings.runs


def verdict(current: Cell, baseline: Cell, figure: str) -> str:
    """The spread is the wider of the two ranges. A single run has none, so it allows no verdict."""
    if not all(is_complete(cell, figure) and len(cell.runs) > 1 for cell in (current, baseline)):
        return UNKNOWN
    new, old = current.values(figure), baseline.values(figure)
    difference = median(new) - median(old)
    if abs(difference) <= max(max(new) - min(new), max(old) - min(old)):
        return "within the spread"
    return WORSE if difference > 0 else "better"


def compare(results: Results) -> tuple[list[str], bool]:
    """Returns the lines of a table, and whether any median is worse."""
    lines, verdicts = [f"{'At default settings':30} {'This build':24} {'Baseline':24} Ratio"], []
    for section, event, figure in ROWS:
        new, old = results.cell(f"{section}/ha", event), results.cell(f"{section}/baseline", event)
        verdicts.append(verdict(new, old, figure))
        medians = f"{describe(new, figure):24} {describe(old, figure):24}"
        lines.append(f"{f'{section} {event} {figure}':30} {medians} {ratio(new, old, figure):6} {verdicts[-1]}")
    judged = len(verdicts) - verdicts.count(UNKNOWN)
    lines.append(f"Worse beyond the spread: {verdicts.count(WORSE)} of the {judged} medians that have a verdict.")
    return lines, WORSE in verdicts
