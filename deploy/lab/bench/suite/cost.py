"""Measures the CPU time to form a cluster, and the CPU and memory of an idle one."""

import time

from drivers.pacemaker import Pacemaker
from hosts.system import cpu_seconds, hosts_cpu_seconds, megabytes
from labs import LabError, read, wait
from stacks import STACKS

from bench.suite.cluster import ClusterTrial
from bench.suite.results import Figures

IDLE_SECONDS = 5
# The ha daemon releases the memory of its startup after 45 s (MemoryTrim).
STARTUP_SECONDS = 50


class CostTrial(ClusterTrial):
    booted_at = 0.0

    def measure(self, event: str, phase: float) -> Figures:
        figures = self._form() if event == "form" else self._idle()
        self.last = event, ""
        return figures

    def _form(self) -> Figures:
        self.boot()
        self.booted_at = time.monotonic()
        wait("a coordinator", self._is_formed, every=0.25)
        if not (cpu_s := hosts_cpu_seconds(self.prefix)):
            raise LabError("the hosts have no cgroups that count their CPU time")
        return {"cpu_s": cpu_s}

    def _is_formed(self) -> bool:
        if self.series.is_ours:
            status = self.lab.status("n1") or {}
            return bool(status.get("coordinator") and status["nodesOnline"] == len(self.lab.hosts))
        # Polling with crm_mon during the whole election would add to Pacemaker's CPU time.
        if not any("-> S_IDLE" in read(f"{self.lab.folder}/{host}/log/pacemaker.log") for host in self.lab.hosts):
            return False
        return Pacemaker(self.lab).is_formed()

    def _idle(self) -> Figures:
        """Returns the mean of the hosts. The agents' processes do not count."""
        manager, hosts = STACKS[self.lab.stack](self.lab), self.lab.hosts
        if self.last is None:
            raise LabError("the cluster did not form")
        if self.last[0] == "form":
            manager.configure()
            wait("a healthy cluster", manager.seen, every=0.5)
            remaining = self.booted_at + STARTUP_SECONDS - time.monotonic() if self.series.is_ours else 0
            time.sleep(max(IDLE_SECONDS, remaining))
        names = (*manager.daemons, "corosync -f")
        pids = {pid for host in hosts for name in names for pid in self.lab.pids(host, name)}
        before = sum(cpu_seconds(pid)[0] for pid in pids)
        time.sleep(IDLE_SECONDS)
        return {
            "cpu_percent": (sum(cpu_seconds(pid)[0] for pid in pids) - before) * 100 / IDLE_SECONDS / len(hosts),
            "resident_mb": sum(megabytes(pid, "Rss") for pid in pids) / len(hosts),
            "proportional_mb": sum(megabytes(pid, "Pss") for pid in pids) / len(hosts),
        }
