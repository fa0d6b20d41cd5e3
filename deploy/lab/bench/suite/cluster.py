"""Boots three hosts, makes one of them fail, and brings it back."""

import os
import re
import time
from pathlib import Path

from labs import Lab, LabError

from bench.suite import machine
from bench.suite.plan import Series
from bench.suite.results import Settings
from bench.suite.trial import Trial

QUIET_PERCENT = 60
QUIET_SAMPLE_SECONDS = 0.25
QUIET_SAMPLES = 12


class ClusterTrial(Trial):
    def __init__(self, series: Series, settings: Settings, prefix: str) -> None:
        super().__init__(series, settings, prefix)
        self.has_fencing = series.is_ours or series.product == "pacemaker"
        self.lab = Lab(prefix, "ha" if series.is_ours else "pacemaker" if self.has_fencing else "none")
        self.lab.program = f"{self.program}/ha"
        # The last event and its host. They are repaired only if another run follows.
        self.last: tuple[str, str] | None = None

    def boot(self) -> None:
        os.environ.update(HA_PROGRAM=self.program, HA_LAB_ENGINE="embedded", HA_LAB_OFF="1")
        self.lab.up(3, self.series.timeout_ms or "default")
        # The lab scales the heartbeat with lost-after, but a real cluster keeps the default.
        nodes = Path(self.lab.folder, "nodes.conf")
        nodes.write_text(re.sub(r"heartbeat = .*\n", "", nodes.read_text(encoding="utf8")), encoding="utf8")
        for host in self.lab.hosts:
            if not self.has_fencing:
                self._no_cluster(host).touch()
            self.lab.run("power", host[1:], "on")

    def fail_host(self, event: str, host: str) -> None:
        """The host reboots without its daemons, whose start would take CPU time from the failover on the others."""
        self._no_cluster(host).touch()
        self.lab.run("kill" if event == "off" else "pause", host[1:])

    def restart_host(self, host: str) -> None:
        self.lab.run("power", host[1:], "off")
        if self.has_fencing:
            self._no_cluster(host).unlink()
        self.lab.run("power", host[1:], "on")
        # Unlike a real host, it now has another MAC address.
        self.lab.run("client", "ip", "neigh", "flush", "all")

    def fenced_at(self, host: str, since: float) -> float:
        acts = self.lab.power_acts(since)
        if (fenced := sorted({act["target"] for act in acts})) != [host]:
            raise LabError(f"{host} failed, but the cluster fenced {', '.join(fenced) or 'no host'}")
        return float(acts[0]["to"])

    def close(self) -> None:
        self.last = None
        self.lab.down()

    def _no_cluster(self, host: str) -> Path:
        return Path(self.lab.folder, host, "no-cluster")


def wait_for_quiet() -> None:
    """Gives a daemon that has just joined a few seconds to finish its start."""
    for _ in range(QUIET_SAMPLES):
        ticks = machine.ticks()
        time.sleep(QUIET_SAMPLE_SECONDS)
        if machine.busy_percent(ticks) < QUIET_PERCENT:
            return
