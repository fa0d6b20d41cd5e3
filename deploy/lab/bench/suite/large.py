"""Measures a large cluster with deploy/lab/scale."""

import json
import os
import subprocess

from labs import ROOT, Lab, LabError

from bench.suite.plan import Series
from bench.suite.results import Figures, Settings
from bench.suite.trial import Trial

STEP_LIMIT_SECONDS = 600


class LargeTrial(Trial):
    def __init__(self, series: Series, settings: Settings, prefix: str) -> None:
        super().__init__(series, settings, prefix)
        self.runs = settings.large_runs

    def measure(self, event: str, phase: float) -> Figures:
        command = [f"{ROOT}/deploy/lab/scale", "--prefix", self.prefix, "--limit", str(STEP_LIMIT_SECONDS)]
        command += [str(self.settings.hosts), str(self.settings.resources)]
        environment = os.environ | {"HA_PROGRAM": self.program}
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise LabError(f"{done.stdout}{done.stderr}".strip())
        return {name: value for name, value in json.loads(done.stdout).items() if isinstance(value, int | float)}

    def close(self) -> None:
        Lab(self.prefix).down()
