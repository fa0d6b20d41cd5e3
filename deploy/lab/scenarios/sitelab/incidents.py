"""The incidents. Each begins and ends with a HEALTHY cluster, and raises LabError if the cluster reacts wrongly."""

import itertools
import json
import statistics
from collections.abc import Callable, Iterator

from hosts.debianhosts import LIMIT_S
from labs import LabError, wait

from scenarios.sitelab.client import Client
from scenarios.sitelab.cluster import Cluster

PAUSES_S = ("2", "5")
# The largest valid lost-after, and a wait that ends long before it.
LONG_LOST_AFTER_S, EARLY_LIMIT_S = 120, 60


class Incident:
    """What has happened since a moment at which the cluster was settled."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.active = cluster, cluster.settled_active()
        self.standby = cluster.others(self.active)[0]
        self.first_request, self.last_event = len(cluster.switch.requests), cluster.last_event(self.standby)

    def fencings(self) -> list[tuple[str, str]]:
        requests = self.cluster.switch.requests[self.first_request :]
        if self.cluster.has_bmcs:
            # ipmitool sends a command again if the BMC is slow to answer. A second reset would have an "on" before it.
            requests = [request for request, _ in itertools.groupby(requests)]
        return [request for request in requests if request[0] != "on"]

    def expect_fencings(self, *allowed: list[str]) -> None:
        """The switch must have received one of these lists of actions, and only for the active host."""
        expected = [[(action, self.active) for action in actions] for actions in allowed]
        if self.fencings() not in expected:
            raise LabError(f"the power switch received {self.fencings()}, not {' or '.join(map(str, expected))}")

    def wait_for_failover(self, limit_s: float = LIMIT_S) -> str:
        others = set(self.cluster.others(self.active))

        def server() -> str:
            # A request starts a process, so none is sent before the address has moved.
            found = self.cluster.serving() if others & set(self.cluster.holders("address")) else ""
            return found if found in others else ""

        return wait(f"the service to fail over from {self.active}", server, limit=limit_s)


def pauses(cluster: Cluster, _runs: int) -> Iterator[str]:
    for seconds in PAUSES_S:
        for what in (*cluster.hosts, "switch", "network"):
            incident = Incident(cluster)
            before = traces_of_recovery(cluster)
            cluster.debian("pause", what, seconds)
            active = cluster.settled_active()
            incident.expect_fencings([])
            events = cluster.events_after(incident.standby, incident.last_event)
            operations = [one["text"] for one in events if one["kind"] == "plan" and one["resource"] in ("vip", "app")]
            after = traces_of_recovery(cluster)
            if operations or (active, after) != (incident.active, before):
                raise LabError(f"a pause of {what} for {seconds} s caused {operations}; from {before} to {after}")
            yield f"{what}{' (active)' if what == active else ''} for {seconds} s: nothing was fenced or restarted"


def traces_of_recovery(cluster: Cluster) -> tuple[int, list[str]]:
    """Returns what a fencing changes, even a pending one, and what a restart of nginx or of a daemon changes."""
    fencings = len(json.loads(cluster.shell("d1", "ha fence history --json"))["records"])
    return fencings, [cluster.shell(host, "systemctl show -p InvocationID nginx ha") for host in cluster.hosts]


def power_off(cluster: Cluster, limit_s: float = LIMIT_S, closes_connections: bool = False) -> float:
    incident = Incident(cluster)
    with Client(cluster) as client:
        if closes_connections:
            cluster.shell(incident.active, "systemctl kill --signal KILL ha")
        cluster.debian("cut", incident.active)
        outage_s = client.outage_s(incident.wait_for_failover(limit_s))
    # Only the cluster switches the host on again.
    cluster.settled_active()
    # After lost-after, the action would be reboot. fence_ipmilan sends no command to a host that is already off.
    incident.expect_fencings([] if cluster.has_bmcs else ["off"])
    return outage_s


def reset_of(cluster: Cluster) -> str:
    """Only a pair without a gateway uses "reboot". fence_ipmilan would turn that into an off and an on too."""
    return "off" if cluster.has_bmcs or len(cluster.hosts) > 2 else "reboot"


def hang(cluster: Cluster) -> float:
    incident = Incident(cluster)
    with Client(cluster) as client:
        cluster.debian("pause", incident.active)
        outage_s = client.outage_s(incident.wait_for_failover())
    cluster.settled_active()
    incident.expect_fencings([reset_of(cluster)])
    return outage_s


def summary(outages_s: list[float]) -> str:
    each = ", ".join(f"{outage_s:.2f}" for outage_s in outages_s)
    return f"median outage {statistics.median(outages_s):.2f} s ({each})"


def powered_off(cluster: Cluster, runs: int) -> Iterator[str]:
    yield f"failed over and switched on again; {summary([power_off(cluster) for _ in range(runs)])}"


def powered_off_early(cluster: Cluster, _runs: int) -> Iterator[str]:
    default = cluster.shell("d1", "sed -n 's/^lost-after *= *//p' /etc/ha/nodes.conf").strip()
    set_lost_after(cluster, f"{LONG_LOST_AFTER_S}s")
    first = cluster.settled_active()
    outage_s = power_off(cluster, EARLY_LIMIT_S)
    # The same host fails again, because the node that has just booted may not have verified the others' devices yet.
    cluster.shell(first, f"ha move service --to {first} --yes --wait={LIMIT_S}s")
    exited_s = power_off(cluster, EARLY_LIMIT_S, closes_connections=True)
    set_lost_after(cluster, default)
    yield f"failed over with lost-after = {LONG_LOST_AFTER_S}s; outage {outage_s:.2f} s"
    yield f"the same when the daemon ends first; outage {exited_s:.2f} s"


def set_lost_after(cluster: Cluster, duration: str) -> None:
    def settings() -> set[str]:
        return {cluster.shell(host, "grep ^lost-after /etc/ha/nodes.conf") for host in cluster.hosts}

    before = settings()
    cluster.shell("d1", f"ha cluster set lost-after {duration}")
    wait(f"lost-after = {duration} on all nodes", lambda: not settings() & before, every=0.5)


def hung(cluster: Cluster, runs: int) -> Iterator[str]:
    yield f"failed over and reset once; {summary([hang(cluster) for _ in range(runs)])}"


def pulled_cable(cluster: Cluster, _runs: int) -> Iterator[str]:
    incident = Incident(cluster)
    with Client(cluster) as client:
        cluster.debian("pull", incident.active)
        outage_s = client.outage_s(incident.wait_for_failover())
    cluster.debian("plug", incident.active)
    cluster.settled_active()
    incident.expect_fencings([reset_of(cluster)])
    yield f"the unplugged host {incident.active} lost; outage {outage_s:.2f} s"


def hung_disk(cluster: Cluster, _runs: int) -> Iterator[str]:
    incident = Incident(cluster)

    def shown() -> str:
        problems = [one for host in cluster.hosts for one in cluster.view(host).get("attention", [])]
        return next((one["text"] for one in problems if "disk" in one["text"]), "")

    cluster.debian("hang-disk", incident.active)
    cluster.shell(incident.active, "systemctl kill --signal KILL nginx")
    text = wait("the status to show the hung disk", shown, every=0.2, limit=LIMIT_S)
    server = wait("the service to recover while the disk hangs", cluster.serving, every=0.5, limit=LIMIT_S)
    cluster.debian("release-disk", incident.active)
    wait("all nodes to be online", cluster.are_online, every=0.5, limit=LIMIT_S)
    # The failure of nginx would keep the cluster DEGRADED until its failure-timeout.
    cluster.shell(incident.standby, "ha cleanup --no-wait")
    cluster.settled_active()
    incident.expect_fencings([], ["off"], ["reboot"])
    yield f"{server} served while the disk of {incident.active} hung. The status said: {text}"


# Each takes the number of runs for a measurement, and yields the lines of its report.
INCIDENTS: dict[str, Callable[[Cluster, int], Iterator[str]]] = {
    "pause": pauses,
    "off": powered_off,
    "off-early": powered_off_early,
    "hung": hung,
    "cable": pulled_cable,
    "disk": hung_disk,
}
