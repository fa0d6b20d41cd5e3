"""Runs the tests of one job, and reports what failed, what was skipped and what was slow."""

import os
import subprocess
import textwrap
from collections import Counter
from pathlib import Path

from runner import conda
from runner.jobs import SIMULATION_PROJECTS, Job
from runner.paths import LAB_PROGRAM, ROOT
from runner.skips import Skips
from runner.stage import FAST_JIT, Stage, StageError, tail
from runner.trx import Result, read_results

SLOW_SECONDS = 20
MESSAGE_LINES = 30
# Not the simulations, which run long enough to gain from profiling, and not the lab, which runs ha as users do.
SHORT_TEST_PROJECTS = ("Ha.Tests", "Ha.System.Tests", "Ha.Page.Tests")


def run_tests(stage: Stage, job: Job, repeat_commands: list[str], skips: Skips) -> None:
    """Runs each matching test once. A failed test is never retried: it may have found a race in the product."""
    trx = stage.directory / "results.trx"
    fast_jit = FAST_JIT if job.suite.project in SHORT_TEST_PROJECTS else {}
    status, output = stage.run(*_command(job, trx), env={**fast_jit, **_environment(stage)})
    stage.results = results = read_results(trx)
    skipped = [result for result in results if result.is_skipped and skips.allow(result.message)]
    failed = [result for result in results if not result.is_passed and result not in skipped]
    stage.passed, stage.failed, stage.skipped = len(results) - len(failed) - len(skipped), len(failed), len(skipped)

    for result in sorted(results, key=lambda result: -result.seconds)[:8]:
        if result.seconds > SLOW_SECONDS and not job.test:
            stage.remarks.append(f"   slow: {result.seconds:.0f} s {result.method}")
    for reason, count in Counter(result.message for result in skipped).items():
        stage.remarks.append(f"   skipped {count}: {reason}")
    for result in failed:
        stage.remarks.append(_describe_failure(result))
        repeat_commands.append(f"{'sudo ' if 'SUDO_USER' in os.environ else ''}./test {result.method}")

    if not results and job.is_whole_suite:
        raise StageError(f"{tail(output)}\nNo test ran.")
    if "Test Run Aborted" in output or (status != 0 and not failed):
        raise StageError(f"{tail(output)}\ndotnet test did not finish normally (status {status}).")
    if not results and "No test matches" not in output:
        raise StageError(f"{tail(output)}\nThe test host ended without a result.")
    if not results and job.test:
        stage.remarks.append("   This test has been renamed, moved or removed. Delete its row in tests/times.txt.")


def _command(job: Job, trx: Path) -> list[str]:
    """Names the assembly and not the project, which saves a run of MSBuild for each job."""
    project = job.suite.project
    command = ["dotnet", "test", f"tests/{project}/bin/Debug/net11.0/{project}.dll", "--nologo"]
    command += ["--logger", f"trx;LogFileName={trx}", "--results-directory", str(trx.parent)]
    if job.filter:
        command += ["--filter", job.filter]
    if project in SIMULATION_PROJECTS:
        command += ["--settings", "tests/Ha.Simulation.Tests/simulation.runsettings"]
    return [*command, "--", f"xUnit.MaxParallelThreads={job.threads}"] if job.threads else command


def _describe_failure(result: Result) -> str:
    title = f"   {'SKIPPED, which fails this tier' if result.is_skipped else 'FAILED'}: {result.name}"
    lines = result.message.splitlines()
    if len(lines) > MESSAGE_LINES:
        lines = [*lines[: MESSAGE_LINES // 2], "[...]", *lines[-MESSAGE_LINES // 2 :]]
    frames = [line.strip() for line in result.stack_trace.splitlines() if ":line " in line]
    return "\n".join([title, textwrap.indent("\n".join(lines + frames[:4]), "      ")])


def _environment(stage: Stage) -> dict[str, str]:
    defaults = {
        "HA_PROGRAM": str(LAB_PROGRAM),
        "HA_LAB_LOGS": str(stage.directory / "hosts"),
        "HA_TEST_MYSQL": str(conda.MYSQL.program("mysqld")),
        "HA_TEST_MINIO": str(conda.MINIO.program("minio")),
        "HA_TEST_OLD_LIBRARIES": str(conda.OLD_LIBRARIES.prefix),
        "HA_TEST_FIRST_SEED": str(_first_seed()),
        # At the lowest priority, a test host can need more than the default of 90 s to start.
        "VSTEST_CONNECTION_TIMEOUT": "3600",
    }
    return {name: os.environ.get(name, value) for name, value in defaults.items()}


def _first_seed() -> int:
    """A seed beyond the fixed ones, derived from the commit's hash where there is one."""
    try:
        commit = subprocess.run(["git", "rev-parse", "HEAD"], cwd=ROOT, capture_output=True, text=True, check=True)
    except (OSError, subprocess.CalledProcessError):
        return 1_000_000
    return 1_000_000 + int(commit.stdout[:7], 16)
