"""Measures the outage of a web server with a virtual IP."""

import time

from labs import LabError, finish, wait
from stacks import STACKS

from bench.suite.cluster import ClusterTrial, wait_for_quiet
from bench.suite.plan import HOST_FAILURES
from bench.suite.results import Figures

MONITOR_SECONDS = 1
# The client continues for this long after the server listens again.
TAIL_SECONDS = 0.5


class ServiceTrial(ClusterTrial):
    def measure(self, event: str, phase: float) -> Figures:
        host = self._prepare()
        self.last = event, host
        wait_for_quiet()
        probe = self.lab.watch("probe")
        try:
            time.sleep(phase * MONITOR_SECONDS)
            began_at = time.time()
            self._cause(event, host)
            recovered_at = time.time()
            time.sleep(TAIL_SECONDS)
        finally:
            seen = finish(probe)
        if seen["last_answer"] < recovered_at:
            raise LabError("the client received no response after the recovery")
        figures = {"outage_s": seen["gap_ms"] / 1000}
        if event in HOST_FAILURES:
            figures["after_fencing_s"] = seen["gap_at"] + figures["outage_s"] - self.fenced_at(host, began_at)
        return figures

    def _prepare(self) -> str:
        """Returns the active host of a healthy cluster."""
        manager = STACKS[self.lab.stack](self.lab)
        match self.last:
            case None:
                self.boot()
                manager.configure()
            case "move", host:
                manager.unmove(host)
            case "killed", host:
                manager.cleanup(host)
            case _, host:
                self.restart_host(host)
        return wait("a healthy cluster", lambda: seen.place if (seen := manager.seen()) else "", every=0.3)

    def _cause(self, event: str, host: str) -> None:
        """Returns when a new server listens. Only the kernels are polled, which costs the cluster manager nothing."""
        lab = self.lab
        if event == "killed":
            old = set(lab.pids(host, "nginx: master"))
            lab.kill(host, "nginx")
            # Listing the processes takes CPU time, which would slow down a quick restart.
            time.sleep(0.25)
            wait("a new server", lambda: set(lab.pids(host, "nginx: master")) - old, every=0.25)
            return
        if event == "move":
            STACKS[lab.stack](lab).move(lab.others(host)[0], lab.others(host)[0])
        else:
            self.fail_host(event, host)
        wait("a server on another host", lambda: set(lab.holders("server")) - {host})
