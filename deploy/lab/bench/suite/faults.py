"""Measures the clients' outage during the rounds of deploy/lab/random-faults."""

import os
import re
import subprocess
from pathlib import Path

from labs import ROOT, LabError

from bench.suite.plan import RANDOM_SEED, UNDER_PACEMAKER, Series
from bench.suite.results import Figures, Settings
from bench.suite.trial import Trial


class FaultTrial(Trial):
    """Its event is a layout. One run plays all rounds."""

    def __init__(self, series: Series, settings: Settings, prefix: str) -> None:
        super().__init__(series, settings, prefix)
        self.runs = 1

    def measure(self, event: str, phase: float) -> Figures:
        layout = event if self.series.is_ours else UNDER_PACEMAKER[event]
        command = [f"{ROOT}/deploy/lab/random-faults", layout, "--name", self.prefix]
        command += ["--seed", str(RANDOM_SEED), "--rounds", str(self.settings.rounds)]
        environment = os.environ | {"HA_PACKAGE": find_package(self.settings)}
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        print(done.stdout, end="", flush=True)
        return read_summary(done.stdout + done.stderr)

    def close(self) -> None:
        """The script removes its own hosts."""


def read_summary(output: str) -> Figures:
    found = re.search(r"(?m)^\S+: \d+ rounds, (\d+) wrong; clients were not served for ([\d.]+) s$", output)
    if not found:
        raise LabError(output.strip()[-2000:])
    return {"wrong": int(found[1]), "outage_s": float(found[2])}


def find_package(settings: Settings) -> str:
    """The Debian hosts install a package, which must have the program that the other sections measure."""
    version = settings.versions["ha"].partition("+")[0]
    named = os.environ.get("HA_PACKAGE")
    for package in [Path(named)] if named else Path(ROOT).glob(f"artifacts/ha_{version}_*.deb"):
        fields = subprocess.run(["dpkg-deb", "--field", package, "Version"], capture_output=True, check=False)
        if fields.stdout.decode().strip() == version:
            return str(package.resolve())
    raise LabError(f"The random faults need the package of version {version}. Set HA_PACKAGE to it.")
