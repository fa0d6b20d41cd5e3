"""Runs the runner's own tests, which are in tests/runner_tests."""

import re
import sys

from runner.stage import Stage, StageError, tail


def run_own_tests(stage: Stage, skips_fail: bool) -> None:
    discovery = ("discover", "--start-directory", "tests/runner_tests", "--top-level-directory", "tests")
    status, output = stage.run(sys.executable, "-B", "-m", "unittest", *discovery)
    stage.passed, stage.failed, stage.skipped = count(output)
    if skips_fail and stage.skipped:
        stage.remarks.append("   SKIPPED, which fails the full tier: the runner's tests need git.")
        stage.failed, stage.skipped = stage.failed + stage.skipped, 0
    elif stage.failed:
        stage.remarks.append(f"{tail(output)}\nTo repeat: ./test --runner")
    elif status != 0 or not stage.passed:
        raise StageError(f"{tail(output)}\nThe runner's tests did not finish normally (status {status}).")


def count(output: str) -> tuple[int, int, int]:
    """Reads the numbers of passed, failed and skipped tests from the summary of unittest."""
    summary = re.search(r"^Ran (\d+) tests? in .*\n\n(?:OK|FAILED)(.*)$", output, re.M)
    if not summary:
        return 0, 0, 0
    numbers = {name: int(number) for name, number in re.findall(r"(\w+)=(\d+)", summary[2])}
    # Each failed subtest counts as a failure, so there can be more failures than tests.
    failed, skipped = numbers.get("failures", 0) + numbers.get("errors", 0), numbers.get("skipped", 0)
    return max(0, int(summary[1]) - failed - skipped), failed, skipped
