"""Debian hosts with systemd-networkd, state disks, and a power switch on a network of its own."""

import http.client
import json
import re
from collections.abc import Sequence
from contextlib import ExitStack, closing
from typing import Any

from labs import NodeConnection, read, wait
from switch import Switch

from hosts.pghosts import HERE, STORE, run

CLIENT, VIRTUAL_IP = "10.88.0.1", "10.88.0.100"
POWER_SWITCH, POWER_PORT = "10.89.0.1", 9000
LIMIT_S = 180

# 'ha cluster make' would take its timeout from the corosync.conf that Debian installs.
PREPARE = """set -e
rm -f /etc/corosync/corosync.conf
hostname > /var/www/html/index.html
cat > /usr/sbin/fence_lab
chmod 755 /usr/sbin/fence_lab
"""


def address_of(host: str) -> str:
    return f"10.88.0.1{host[1]}"


def management_address_of(host: str) -> str:
    return f"10.89.0.1{host[1]}"


class Site:
    """The hosts d1 to dN, booted with further `options` of 'debian bare'. Whatever it starts ends with `cleanup`."""

    def __init__(self, name: str, size: int, cleanup: ExitStack, *options: str) -> None:
        self.name, self.cleanup = name, cleanup
        self.hosts = [f"d{number}" for number in range(1, size + 1)]
        self.outside = ("ip", "netns", "exec", f"{name}-debian")
        self.debian("down")
        cleanup.callback(self.debian, "down")
        self.debian("bare", str(size), "--networkd", "--state-disk", "--no-services", *options)
        run(*self.outside, "ip", "link", "set", "lo", "up")
        run(*self.outside, "ip", "address", "add", f"{CLIENT}/24", "dev", "hub")
        run(*self.outside, "ip", "address", "add", f"{POWER_SWITCH}/24", "dev", "manage")
        self.switch = Switch(name, POWER_SWITCH, POWER_PORT)
        cleanup.callback(self.switch.end)
        for host in self.hosts:
            self.on(host, PREPARE, self.switch.agent)

    def debian(self, *words: str, given: str = "") -> str:
        """Runs a command of deploy/lab/debian, which takes a host's number in place of its name."""
        words = tuple(word[1:] if word in self.hosts else word for word in words)
        return run(HERE / "debian", "--name", self.name, *words, given=given)

    def on(self, host: str, script: str, given: str = "") -> str:
        return self.debian("on", host, "bash", "-c", script, given=given)

    def form(self, witnesses: Sequence[str] = ()) -> None:
        """Creates a cluster of the installed package as the tutorial does. It changes no setting."""
        servers = [host for host in self.hosts if host not in witnesses]
        made = self.on("d1", "ha cluster make " + " ".join(f"{host}={address_of(host)}" for host in servers))
        for host, token in zip(servers[1:], re.findall(r"ha cluster join (\S+)", made), strict=True):
            self.on(host, f"ha cluster join {token}")
        wait("the nodes to join", lambda: self.are_online(servers), every=0.5, limit=LIMIT_S)
        for host in witnesses:
            added = self.on("d1", f"ha node add {host}={address_of(host)} --witness")
            self.on(host, re.findall(r"ha cluster join \S+", added)[0])
        wait("all nodes to join", self.are_online, every=0.5, limit=LIMIT_S)

    def others(self, host: str) -> list[str]:
        return [one for one in self.hosts if one != host]

    def init(self, host: str) -> int:
        """Returns the pid of the host's systemd on this machine, or 0 while the host is off."""
        fields = read(str(STORE / self.name / host[1] / "init")).split()
        if len(fields) != 2 or not read(f"/proc/{fields[0]}/net/dev"):
            return 0
        # The pid of a host that is off may be in use again, so the process's start time must match too.
        return int(fields[0]) if read(f"/proc/{fields[0]}/stat").rpartition(") ")[2].split()[19:20] == fields[1:] else 0

    def get(self, host: str, path: str) -> dict[str, Any]:
        """Returns the daemon's answer, or nothing. It starts no ha command, which would load the hosts."""
        try:
            with closing(NodeConnection(self.init(host), 3)) as connection:
                connection.request("GET", f"/v1/{path}")
                return dict(json.load(connection.getresponse()))
        except (OSError, http.client.HTTPException, ValueError):
            return {}

    def last_event(self, host: str) -> int:
        return int(wait(f"the events of {host}", lambda: self.get(host, "events"))["last"])

    def events_after(self, host: str, number: int) -> list[dict[str, Any]]:
        return list(wait(f"the events of {host}", lambda: self.get(host, f"events?after={number}"))["events"])

    def are_online(self, hosts: Sequence[str] = ()) -> bool:
        hosts = hosts or self.hosts
        return all(self.get(host, "status").get("nodesOnline") == len(hosts) for host in hosts)

    def holders(self) -> list[str]:
        """Returns the hosts whose kernels have the virtual IP."""
        return [host for host in self.hosts if f"|-- {VIRTUAL_IP}\n" in read(f"/proc/{self.init(host)}/net/fib_trie")]

    def report(self) -> str:
        script = "timeout 20 sh -c 'ha status; ha events | tail -30' 2>&1; journalctl -u ha -n 40 -o short-precise"
        hosts = "".join(f"--- {host}\n{self.on(host, script)}" for host in self.hosts if self.init(host))
        return f"{hosts}--- requests to the power switch: {self.switch.requests}"
