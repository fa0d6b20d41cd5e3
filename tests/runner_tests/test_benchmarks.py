"""The parts of deploy/lab/benchmarks that need no hosts."""

import io
import sys
from contextlib import redirect_stdout
from dataclasses import replace
from pathlib import Path

from runner_tests.support import DirectoryTestCase

sys.path.append(str(Path(__file__).parents[2] / "deploy/lab"))

from bench.suite import baseline, faults, machine, page, plan, summary
from bench.suite.results import Cell, Figures, Results, Settings, load
from bench.suite.trial import Trial, repeat
from labs import LabError
from scenarios.randomlab import draw, exclusions
from scenarios.randomlab.faults import FAULTS
from scenarios.randomlab.layouts import LAYOUTS

SETTINGS = Settings("/new", "/old", 3, 6, 16, 500, 1, 5, "2 cores", {"ha": "1.0"})


def outages(*values: float, error: str = "") -> Cell:
    return Cell([{"outage_s": value, "lost": 0} for value in values], error)


class FailingTrial(Trial):
    has_failed = False

    def measure(self, event: str, phase: float) -> Figures:
        if event == "off" and phase == 0.5:
            self.has_failed = True
            raise RuntimeError("no primary")
        return {"outage_s": phase}

    def close(self) -> None:
        if self.has_failed:
            self.has_failed = False
            raise RuntimeError("the daemon exited with 1")


class BenchmarkTests(DirectoryTestCase):
    def test_a_cell_shows_its_median_and_range_or_why_it_has_none(self) -> None:
        for cell, text in (
            (outages(1234.5, 0.0014, 8.126), "8.13 (0.001\N{EN DASH}1,234)"),
            (outages(2, error="timeout"), "2; run 2 failed"),
            (outages(error="timeout"), "failed"),
            (Cell(is_installed=False), "not installed"),
            (Cell(), "not measured"),
        ):
            self.assertEqual(text, summary.describe(cell, "outage_s"))

    def test_a_ratio_needs_complete_cells_and_a_divisor(self) -> None:
        for divisor, text in ((outages(1, 2, 9), "1.50"), (outages(0), ""), (outages(2, error="timeout"), "")):
            self.assertEqual(text, summary.ratio(outages(3), divisor, "outage_s"))

    def test_a_median_is_worse_only_beyond_the_spread(self) -> None:
        for cell, verdict in (
            (outages(13, 13, 13), "WORSE"),
            (outages(12, 12, 12), "within the spread"),
            (outages(10, 13, 14), "within the spread"),
            (outages(7, 7, 7), "better"),
            (outages(20), "no verdict"),
            (outages(7, 7, error="timeout"), "no verdict"),
        ):
            results = Results("", SETTINGS, {"service/ha/off": cell, "service/baseline/off": outages(9, 10, 11)})
            lines, is_worse = baseline.compare(results)
            self.assertTrue(lines[1].endswith(verdict), lines[1])
            self.assertEqual(verdict == "WORSE", is_worse)

    def test_every_failover_at_default_settings_is_compared_with_the_baseline(self) -> None:
        planned = plan.select(["service", "postgresql", "redis", "mariadb", "vrrp"], True)
        events = {(series.section, event) for series in planned for event in series.events}
        measured = {(one.section, event) for one in planned if one.product == "baseline" for event in one.events}
        self.assertEqual(events, measured)
        self.assertEqual(events, {(section, event) for section, event, figure in baseline.ROWS if figure == "outage_s"})

    def test_only_a_series_that_is_compared_with_a_baseline_gets_more_runs(self) -> None:
        for series, settings, runs in (
            (plan.Series("redis", "ha", ()), SETTINGS, 5),
            (plan.Series("redis", "baseline", ()), SETTINGS, 5),
            (plan.Series("redis", "ha", ()), replace(SETTINGS, runs=7), 7),
            (plan.Series("redis", "ha", ()), replace(SETTINGS, baseline=""), 3),
            (plan.Series("service", "ha", (), 2200), SETTINGS, 3),
            (plan.Series("redis", "sentinel", ()), SETTINGS, 3),
        ):
            self.assertEqual(runs, FailingTrial(series, settings, "bm").runs, series.setup)
        self.assertIn("the median of 3 runs (5 for HaCluster's defaults)", page.render(Results("", SETTINGS)))

    def test_a_failure_ends_only_its_own_event(self) -> None:
        trial = FailingTrial(plan.Series("redis", "sentinel", ("off", "hung")), SETTINGS, "bm")
        with redirect_stdout(io.StringIO()):
            cells = repeat(trial, RuntimeError)
        self.assertEqual([(1, "no primary"), (3, "")], [(len(cell.runs), cell.error) for cell in cells.values()])

    def test_the_page_shows_every_planned_cell_except_the_baseline(self) -> None:
        names = {"outage_s", "busy_percent"} | {name for row in (*page.COSTS, *page.LARGE_STEPS) for name in row[1:]}
        keys = [f"{series.setup}/{event}" for series in plan.select([], True) for event in series.events]
        cells = {key: Cell([dict.fromkeys(names, value)]) for value, key in enumerate(keys, 700)}
        text = page.render(Results("", SETTINGS, cells))
        self.assertNotIn("not measured", text)
        for value, key in enumerate(keys, 700):
            self.assertEqual("baseline" not in key, f"| {value} |" in text, key)

    def test_saved_results_render_with_ratio_lost_writes_and_overlap(self) -> None:
        peer = Cell([{"outage_s": 30, "lost": 2, "busy_percent": 40}] * 3, has_overlapped=True)
        path = self.directory / "results.json"
        Results("", SETTINGS, {"redis/ha/off": outages(2), "redis/sentinel/off": peer}).save(path)
        text = page.render(load(path))
        self.assertIn("| Host powered off | Sentinel, defaults | 2 | 30† | 15 | 0 / 6 |", text)
        self.assertIn("40 % busy", text)

    def test_every_random_layout_is_measured_and_Pacemaker_gets_the_same_rounds(self) -> None:
        self.assertEqual(set(LAYOUTS), {*plan.RANDOM_LAYOUTS, *plan.UNDER_PACEMAKER.values()})
        for names in plan.UNDER_PACEMAKER.items():
            for number in range(1, 21):
                ours, peer = (
                    draw.draw(LAYOUTS[name], plan.RANDOM_SEED, number, list(FAULTS), exclusions.POINTLESS)
                    for name in names
                )
                self.assertEqual(ours, peer)

    def test_random_faults_count_only_with_their_summary(self) -> None:
        rounds = "pair 1/1 '0:cut:a:9' a=d1, outage 9.1 s: right\n"
        summary_line = "pair: 2 rounds, 1 wrong; clients were not served for 31 s\n"
        self.assertEqual({"wrong": 1, "outage_s": 31}, faults.read_summary(rounds + summary_line))
        self.assertRaisesRegex(LabError, "The lab failed", faults.read_summary, f"{rounds}The lab failed: no root")

    def test_a_peer_needs_its_packages(self) -> None:
        missing = {series.product: machine.missing(series, {}) for series in plan.select(["vrrp"], False)}
        self.assertEqual({"ha": [], "keepalived": ["keepalived"]}, missing)

    def test_an_unknown_section_is_refused(self) -> None:
        self.assertRaisesRegex(ValueError, "no section 'web'", plan.select, ["web"], False)
