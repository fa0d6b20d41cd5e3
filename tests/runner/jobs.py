"""Divides suites into jobs. A job is what one test process runs, and what --resume keeps or repeats."""

import os
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from runner.tiers import GATE, LAB_PROJECT, Suite

CORES = len(os.sched_getaffinity(0))
# LabPrefix.cs has a letter for each test process.
MOST_SLOTS = 24
# A cluster mostly waits, so a core carries two. A slot is the room for one cluster or one thread of system tests.
DEFAULT_SLOTS = min(2 * CORES, MOST_SLOTS)
# For a job that tests/times.txt does not list yet.
DEFAULT_SECONDS = 60
# These run in virtual time, so they can use the CPU time that the other jobs leave.
BACKGROUND_TIERS = ("full/sim", "full/model")
SIMULATION_PROJECTS = ("Ha.Simulation.Tests", "Ha.Patched.Tests")
# How many test classes of a project run at once. Projects that are not listed keep all cores busy.
GATE_THREADS = {LAB_PROJECT: 1, "Ha.Page.Tests": 2, "Ha.System.Tests": 4}
AREA_THREADS = {LAB_PROJECT: 1, "Ha.System.Tests": 2}


@dataclass(frozen=True)
class Job:
    suite: Suite
    filter: str
    seconds: int = DEFAULT_SECONDS
    # Class.Method, if the job is a single lab test.
    test: str = ""
    # None leaves the number to the project.
    threads: int | None = None

    @property
    def name(self) -> str:
        return f"{self.suite.tier} {self.test}" if self.test else self.suite.name

    @property
    def area(self) -> str:
        return self.suite.area

    @property
    def is_whole_suite(self) -> bool:
        return self.filter == self.suite.filter

    @property
    def is_background(self) -> bool:
        tier, project = self.suite.tier, self.suite.project
        return tier in BACKGROUND_TIERS or (tier == GATE and project in SIMULATION_PROJECTS)

    def slots(self, total: int) -> int:
        """Emulated guests and benchmarks need the machine to themselves."""
        return total if self.suite.is_release or self.threads is None else min(self.threads, total)


def split(suite: Suite, seconds: Mapping[str, int]) -> list[Job]:
    """Each lab test with a recorded time is a job. One more job has the rest, so a new test always runs."""
    threads = (GATE_THREADS if suite.area == GATE else AREA_THREADS).get(suite.project)
    recorded = [name.removeprefix(f"{suite.tier} ") for name in seconds if name.startswith(f"{suite.tier} ")]
    tests = [name for name in recorded if not name.startswith("Ha.")] if suite.project == LAB_PROJECT else []

    def single(test: str) -> Job:
        test_filter = f"{suite.filter}&FullyQualifiedName={suite.project}.{test}"
        return Job(suite, test_filter, seconds[f"{suite.tier} {test}"], test, threads)

    rest = "&".join([suite.filter, *(f"FullyQualifiedName!={suite.project}.{test}" for test in sorted(tests))])
    return [*map(single, tests), Job(suite, rest, seconds.get(suite.name, DEFAULT_SECONDS), threads=threads)]


def in_order(jobs: Iterable[Job]) -> list[Job]:
    """The gate comes first, and then short jobs before long ones, so that most failures show early.

    The CPU is not idle while the long jobs end, because the simulations have waited for it.
    """

    def position(job: Job) -> tuple[bool, bool, bool, int]:
        keeps_table_order = job.area == GATE and job.suite.project != LAB_PROJECT
        return job.area != GATE, job.suite.is_release, not keeps_table_order, 0 if keeps_table_order else job.seconds

    return sorted(jobs, key=position)


def minutes(jobs: Iterable[Job], slots: int) -> int:
    """Estimates how long the jobs take together. Background jobs count in full, as if the others left no CPU time."""
    busy = longest = 0.0
    for job in jobs:
        busy += job.seconds if job.is_background else job.seconds * job.slots(slots) / slots
        longest = max(longest, job.seconds)
    return round(max(busy, longest) / 60)
