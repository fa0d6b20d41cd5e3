"""Measures the write outage of a database, and counts the lost writes."""

import time
from typing import ClassVar

from drivers.mystacks import OursMariadb
from drivers.pgload import Clients
from drivers.pgstacks import Ours, PacemakerWithDefaults, Patroni, PatroniWithDefaults, Stack
from drivers.restacks import OursRedis
from drivers.rivals import PacemakerMariadb, PacemakerRedis, Sentinel
from labs import LabError, wait

from bench.suite.cluster import ClusterTrial, wait_for_quiet
from bench.suite.plan import FAILURES, HOST_FAILURES
from bench.suite.results import Figures

# Reconnecting clients take CPU time from the hosts.
WRITERS = 2
LIMIT_SECONDS = 120
SENTINEL_DEFAULT_MS = 30000


class AdvisedPaf(PacemakerWithDefaults):
    """Uses the monitor intervals of PAF's documentation."""

    def has_taken_over(self, before: str, in_place: bool) -> bool:
        """Commits wait for a standby, which can reconnect long after the promotion."""
        hosts = [host for host in self.hosts if in_place or host != before]
        return super().has_taken_over(before, in_place) and any(map(self._has_standby, hosts))

    def _has_standby(self, host: str) -> bool:
        try:
            return bool(self.servers.ask(host, "select 1 from pg_stat_replication where state = 'streaming'"))
        except LabError:
            return False


class AdvisedRedis(PacemakerRedis):
    """Uses the monitor intervals of the agent's metadata."""

    monitors: ClassVar[dict[str, str]] = {"Master": "20s", "Slave": "60s"}

    def has_taken_over(self, before: str, in_place: bool) -> bool:
        """A restarted server claims to be the primary before the agent has demoted it and promoted one."""
        return bool(self.primary()) if in_place else super().has_taken_over(before, in_place)


class AdvisedMariadb(PacemakerMariadb):
    """Uses the monitor intervals of the agent's metadata."""

    monitors: ClassVar[dict[str, str]] = {"Master": "10s", "Slave": "30s"}


OURS = {"postgresql": Ours, "redis": OursRedis, "mariadb": OursMariadb}
# Each with the seconds between the checks that a failover waits for. MariaDB's replicas elect in theirs.
PEERS: dict[str, tuple[type[Stack], float]] = {
    "postgresql/pacemaker": (AdvisedPaf, 15),
    "postgresql/patroni": (PatroniWithDefaults, 10),
    "postgresql/patroni-20000": (Patroni, 1),
    "redis/pacemaker": (AdvisedRedis, 20),
    "redis/sentinel": (Sentinel, 1),
    "redis/sentinel-8000": (Sentinel, 1),
    "mariadb/pacemaker": (AdvisedMariadb, 30),
}


class DatabaseTrial(ClusterTrial):
    stack: Stack

    def measure(self, event: str, phase: float) -> Figures:
        kind, check_seconds = (OURS[self.series.section], 0.2) if self.series.is_ours else PEERS[self.series.setup]
        host = self._prepare(kind)
        self.last = event, host
        delayed = HOST_FAILURES if kind is AdvisedMariadb else ("killed",) if self.has_fencing else FAILURES
        if event in delayed:
            time.sleep(phase * check_seconds)
        wait_for_quiet()
        clients = Clients(self.lab, self.stack.where, WRITERS, rest=self._tail_seconds(), words=self.stack.words)
        began_at = time.time()
        self._cause(event, host)
        seen = clients.end()
        if seen["gapBeganMs"] + seen["longestGapMs"] >= seen["lengthMs"] - 1:
            raise LabError("a client received no acknowledgement after the failover")
        if event in HOST_FAILURES and self.has_fencing:
            self.fenced_at(host, began_at)
        if self.series.is_ours and not seen["good"]:
            raise LabError(f"the data is wrong, with {seen['lost']} lost writes: {seen['findings']}")
        return {"outage_s": seen["longestGapMs"] / 1000, "lost": seen["lost"], "acknowledged": seen["acknowledged"]}

    def _tail_seconds(self) -> float:
        """Returns how long the clients continue after a promotion. Commits can still wait for a standby then."""
        if self.series.may_overlap or isinstance(self.stack, AdvisedPaf):
            return 8
        return 1.5 if self.series.is_ours else 3

    def _prepare(self, kind: type[Stack]) -> str:
        """Returns the primary of a healthy cluster."""
        # mysqld_safe restarts a killed server, so that cluster needs no repair.
        if self.last is None or (kind.once and (kind, self.last[0]) != (AdvisedMariadb, "killed")):
            self.boot()
            self.stack = kind(self.lab)
            if isinstance(self.stack, Sentinel):
                self.stack.down_after_ms = self.series.timeout_ms or SENTINEL_DEFAULT_MS
            self.stack.make()
        else:
            event, host = self.last
            # PAF needs a new copy of the data before Pacemaker starts, so its rejoin restarts the host.
            if event in HOST_FAILURES and kind is not AdvisedPaf:
                self.restart_host(host)
            self.stack.rejoin(host)
        return wait("a primary and its standbys", lambda: self.stack.primary() or "", every=0.5, limit=LIMIT_SECONDS)

    def _cause(self, event: str, host: str) -> None:
        if event == "killed":
            self.stack.servers.kill(self.stack.servers.postmaster(host))
        elif event == "move":
            self.stack.switch(host, self.lab.others(host)[0])
        else:
            self.fail_host(event, host)
        # Polling takes CPU time, which would slow down a quick failover.
        time.sleep(0.5)
        wait("a new primary", lambda: self.stack.has_taken_over(host, event == "killed"), 0.5, LIMIT_SECONDS)
