"""The cluster managers: how each is set up at its default settings, and an administrator's commands."""

import os
from abc import ABC, abstractmethod
from contextlib import suppress
from dataclasses import dataclass

from drivers.pacemaker import Pacemaker, operation, primitive, virtual_ip
from hosts import bmc
from hosts.debianhosts import LIMIT_S, VIRTUAL_IP, address_of
from hosts.sitehosts import Site
from labs import LabError, wait

from scenarios.randomlab.services import PASSWORD, Service


@dataclass(frozen=True)
class Commands:
    """Shell commands, in which {host} is the host of the step. One that is undone later waits for its effect."""

    daemon_pid: str
    restart_daemon: str
    move: str
    unmove: str
    drain: str
    undrain: str
    restart: str
    # Fails while the restart goes on. Clears the warning about one that was interrupted.
    end_restart: str
    # Sets a description to {text}, which the next command then prints.
    apply: str
    show: str
    cleanup: str
    confirm_off: str
    report: str


class Manager(ABC):
    # Whether it checks that a running service answers.
    notices_hangs: bool
    has_fencing = True
    has_bmcs = False
    # How long the fence agent takes to reset a host.
    device_s = 0

    @abstractmethod
    def install(self, site: Site) -> None: ...

    @abstractmethod
    def start(self, site: Site, servers: list[str], service: Service) -> None:
        """Creates the cluster and its configuration."""

    @abstractmethod
    def commands(self, service: Service) -> Commands: ...

    @abstractmethod
    def state(self, site: Site, host: str) -> str:
        """Returns HEALTHY or another word, or an empty string if the daemon does not answer."""

    @abstractmethod
    def is_drained(self, site: Site, host: str) -> bool: ...

    @abstractmethod
    def is_idle(self, site: Site, host: str) -> bool:
        """Returns whether the cluster has nothing left to do."""

    def is_prepared(self, site: Site) -> bool:
        """Returns whether the cluster has settled since the last failure."""
        return all(self.state(site, host) == "HEALTHY" and self.is_idle(site, host) for host in site.hosts)


# These stay for ten minutes after a split, and after three power cuts. The checkers double and fenced judge the events.
REPORTS_OF_THE_PAST = {"ran-twice", "host-restarting"}
END_RESTART = """list=$(ha procedures list --json) && [[ $list != *'"running"'* && $list != *'"canceling"'* ]] &&
  { [[ $list != *'"failed"'* ]] || ha procedures cancel db-restart/db; }"""


class Ha(Manager):
    notices_hangs = True

    def install(self, site: Site) -> None:
        site.debian("install")

    def start(self, site: Site, servers: list[str], service: Service) -> None:
        site.form([host for host in site.hosts if host not in servers])
        if service.secret:
            site.shell("d1", f"ha secret set {service.secret}", f"{PASSWORD}\n")
        site.shell("d1", f"ha init {service.recipe} --address {VIRTUAL_IP} {self.fencing(site)}")
        self.apply(site)

    def fencing(self, site: Site) -> str:
        """Prepares the fence devices, and returns their options of 'ha init'."""
        return "--fence fence_lab"

    def apply(self, site: Site) -> None:
        site.shell("d1", "ha apply --no-wait")

    def commands(self, service: Service) -> Commands:
        flags = "--yes --no-wait"
        return Commands(
            daemon_pid="systemctl show -p MainPID --value ha",
            restart_daemon="systemctl restart ha",
            move=f"ha move {'db-clone' if service.is_database else 'service'} {flags}",
            unmove="true",
            drain="ha node drain {host} --yes --wait=50s",
            undrain=f"ha node undrain {{host}} {flags}",
            restart=f"ha db restart db {flags}" if service.is_database else "ha restart service --yes",
            end_restart=END_RESTART if service.is_database else "true",
            apply='ha config show > next.conf && echo "resources.vip.meta.description = {text}" >> next.conf'
            f" && ha apply next.conf {flags}",
            show="ha config show",
            cleanup=f"ha cleanup {flags}",
            confirm_off="ha node confirm-off {host} --yes",
            report="ha status; ha events | tail -n 60",
        )

    def state(self, site: Site, host: str) -> str:
        status = site.view(host)
        problems = {one["code"] for one in status.get("conditions", []) if one["severity"] != "info"}
        return "HEALTHY" if problems and problems <= REPORTS_OF_THE_PAST else str(status.get("state", ""))

    def is_drained(self, site: Site, host: str) -> bool:
        nodes = (node for one in site.hosts for node in site.view(one).get("nodes", []))
        return any((node["name"], node["state"]) == (host, "drained") for node in nodes)

    def is_idle(self, site: Site, host: str) -> bool:
        return site.view(host).get("transition") == "settled"


class IpmiHa(Ha):
    """Each node has the fence device that 'ha init' writes by default: fence_ipmilan, here with a simulated BMC."""

    has_bmcs = True
    # The agent sleeps for power_wait, 2 s, after the off and after the on, and starts ipmitool five times.
    device_s = 5

    def install(self, site: Site) -> None:
        site.add_gateway()
        super().install(site)

    def fencing(self, site: Site) -> str:
        return bmc.equip(site)

    def is_prepared(self, site: Site) -> bool:
        """After a boot, the nodes need some seconds to test their link, and a standby would wait until then."""
        hangs = site.view("d1").get("split", {}).get("hangs", [])
        waits = {one["node"]: one["fencedAfterMs"] for one in hangs}
        return super().is_prepared(site) and bool(waits) and waits.get(site.serving()) == min(waits.values())


class UnfencedHa(Ha):
    """A pair with the option that 'ha init --fence none' offers, whose administrator accepts the risk."""

    has_fencing = False

    def fencing(self, site: Site) -> str:
        return "--fence none"

    def apply(self, site: Site) -> None:
        site.shell("d1", "sed -i '/^# cluster.properties.failover-without-fencing/s/^# //' /etc/ha/cluster.conf")
        site.shell("d1", "ha apply --yes --wait=120s")
        site.shell("d1", "ha conditions ack fencing-disabled")


# Pacemaker stays down on a host that is back in time to receive the notice of its own fencing. Real hosts boot more
# slowly than the lab's.
COROSYNC_SETUP = """set -e
(umask 077; printf {key} > /etc/corosync/authkey)
cat > /etc/corosync/corosync.conf
mkdir /etc/systemd/system/corosync.service.d
printf '[Service]\\nExecStartPre=/bin/sleep 10\\n' > /etc/systemd/system/corosync.service.d/boot.conf
systemctl enable -q corosync pacemaker
"""
COROSYNC_CONF = """totem {{
  version: 2
  cluster_name: lab
  crypto_cipher: aes256
  crypto_hash: sha256
}}
quorum {{
  provider: corosync_votequorum
  two_node: {two_node:d}
}}
logging {{
  to_syslog: yes
}}
nodelist {{
{nodes}}}
"""
# The settings that 'ha init service' writes, and the monitor interval that is usual with Pacemaker.
DEFAULTS = {"resource-stickiness": 100, "migration-threshold": 3, "failure-timeout": "10m", "priority": 1}
APPLICATION = primitive("app", "systemd:nginx", operation("monitor", "10s"))
QUERY_LIMIT_S = 10


class PacemakerManager(Manager):
    """It runs only the web service."""

    notices_hangs = False
    delay_s = 15

    def __init__(self, has_fencing: bool = True) -> None:
        self.has_fencing = has_fencing

    def install(self, site: Site) -> None:
        nodes = "".join(
            f"  node {{\n    name: {host}\n    nodeid: {host[1]}\n    ring0_addr: {address_of(host)}\n  }}\n"
            for host in site.hosts
        )
        setup = COROSYNC_SETUP.format(key=os.urandom(128).hex())
        for host in site.hosts:
            site.shell(host, setup, COROSYNC_CONF.format(nodes=nodes, two_node=len(site.hosts) == 2))

    def start(self, site: Site, servers: list[str], service: Service) -> None:
        for host in site.hosts:
            site.shell(host, "systemctl start --no-block pacemaker")
        wait("Pacemaker's election", lambda: self.state(site, "d1") == "HEALTHY", every=2, limit=LIMIT_S)
        pacemaker = Pacemaker(site)
        options = {"stonith-enabled": str(self.has_fencing).lower(), "priority-fencing-delay": f"{self.delay_s}s"}
        pacemaker.set("crm_config", options)
        pacemaker.set("rsc_defaults", DEFAULTS)
        self.add_resources(site, f'<group id="service">{virtual_ip(VIRTUAL_IP)}{APPLICATION}</group>')

    def add_resources(self, site: Site, resources: str) -> None:
        """Adds the fence devices too."""
        Pacemaker(site).replace_resources(resources)

    def commands(self, service: Service) -> Commands:
        return Commands(
            daemon_pid="pidof pacemaker-controld",
            restart_daemon="systemctl restart --no-block pacemaker",
            move="crm_resource --move -r service && crm_resource --wait",
            unmove="crm_resource --clear -r service",
            drain="crm_standby -N {host} -v on && crm_resource --wait",
            undrain="crm_standby -N {host} -v off",
            restart="crm_resource --restart -r service",
            end_restart="true",
            apply="crm_resource -r vip --meta -p note -v {text}",
            show="cibadmin --query -o resources",
            cleanup="crm_resource --cleanup",
            confirm_off="true",
            report="crm_mon -1rf",
        )

    def state(self, site: Site, host: str) -> str:
        pacemaker = Pacemaker(site, QUERY_LIMIT_S)
        if (view := pacemaker.view(host)) is None:
            return ""
        resources = {(one.get("role"), one.get("failed"), one.get("pending")) for one in view.iter("resource")}
        has_quorum = view.find("summary/current_dc[@with_quorum='true']") is not None
        is_whole = pacemaker.has_all_nodes(view) and resources <= {("Started", "false", None)}
        return "HEALTHY" if has_quorum and is_whole else "DEGRADED"

    def is_drained(self, site: Site, host: str) -> bool:
        with suppress(LabError):
            return site.shell(host, f"timeout {QUERY_LIMIT_S} crm_standby -N {host} -G -q").strip() == "on"
        return False

    def is_idle(self, site: Site, host: str) -> bool:
        return Pacemaker(site).is_idle(host)


class IpmiPacemaker(PacemakerManager):
    """The counterpart of IpmiHa, with the given priority-fencing-delay."""

    has_bmcs = True

    def __init__(self, delay_s: int) -> None:
        super().__init__()
        self.delay_s = delay_s

    def install(self, site: Site) -> None:
        site.add_gateway()
        super().install(site)

    def add_resources(self, site: Site, resources: str) -> None:
        bmc.start_all(site)
        for host in site.hosts:
            own = {"ip": bmc.address_of(host), "password": bmc.PASSWORD, "lanplus": 1, "pcmk_host_list": host}
            resources += primitive(f"bmc-{host}", "stonith:fence_ipmilan", params=bmc.PARAMETERS | own)
        Pacemaker(site).replace("resources", resources)
