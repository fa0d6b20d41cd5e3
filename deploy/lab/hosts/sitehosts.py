"""Debian hosts with systemd-networkd, state disks, and a power switch on a network of its own."""

from contextlib import ExitStack
from typing import Any

from labs import LabError, wait

from hosts.debianhosts import CLIENT, VIRTUAL_IP, DebianHosts
from hosts.system import run

POWER_SWITCH = "10.89.0.1"
# 'ha cluster make' would take its timeout from the corosync.conf that Debian installs.
PREPARE = """set -e
rm -f /etc/corosync/corosync.conf
hostname > /var/www/html/index.html
"""
GATEWAY = f"""set -e
mkdir /etc/systemd/network/eth0.network.d
printf '[Network]\\nGateway={CLIENT}\\n' > /etc/systemd/network/eth0.network.d/gateway.conf
ip route add default via {CLIENT}
"""


def management_address_of(host: str) -> str:
    return f"10.89.0.1{host[1]}"


class Site(DebianHosts):
    """The hosts d1 to dN, booted with further `options` of 'debian bare'. They are removed with `cleanup`."""

    status_limit_s, client_addresses = 3, (f"{CLIENT}/24 dev hub", f"{POWER_SWITCH}/24 dev manage")

    def __init__(self, name: str, size: int, cleanup: ExitStack, *options: str) -> None:
        super().__init__(name, size)
        cleanup.callback(self.down)
        self.boot("--networkd", "--state-disk", "--no-services", *options)
        run(*self.client, "ip", "link", "set", "lo", "up")
        self.start_switch(POWER_SWITCH)
        for host in self.hosts:
            self.shell(host, PREPARE)

    def add_gateway(self) -> None:
        """Makes the client the hosts' gateway. A pair needs one to tell a hung host from its own isolation."""
        for host in self.hosts:
            self.shell(host, GATEWAY)

    def serving(self) -> str:
        """Returns the host that answers a client at the virtual IP, or an empty string."""
        try:
            return run(*self.client, "curl", "-sf", "--noproxy", "*", "-m", "1", f"http://{VIRTUAL_IP}/").strip()
        except LabError:
            return ""

    def last_event(self, host: str) -> int:
        return int(wait(f"the events of {host}", lambda: self.get(host, "events") or {})["last"])

    def events_after(self, host: str, number: int) -> list[dict[str, Any]]:
        return list(wait(f"the events of {host}", lambda: self.get(host, f"events?after={number}") or {})["events"])

    def report(self) -> str:
        return f"{super().report()}--- requests to the power switch: {self.switch.requests}"
