"""A cluster at default settings on Debian hosts with systemd-networkd, a fencing network and state disks."""

import http.client
import json
import re
from contextlib import ExitStack, closing
from typing import Any

from labs import LabError, NodeConnection, read, wait
from pghosts import HERE, STORE, run
from switch import Switch

from sitelab import bmc

CLIENT, VIRTUAL_IP = "10.88.0.1", "10.88.0.100"
POWER_SWITCH, POWER_PORT = "10.89.0.1", 9000
LIMIT_S = 180

# 'ha cluster make' would take its timeout from the corosync.conf that Debian installs.
PREPARE = """set -e
systemctl disable -q --now nginx corosync
rm -rf /etc/corosync
hostname > /var/www/html/index.html
cat > /usr/sbin/fence_lab
chmod 755 /usr/sbin/fence_lab
"""


class Cluster:
    """The hosts d1 to dN, which run nginx on a virtual IP. Whatever it starts ends with `cleanup`."""

    def __init__(self, name: str, size: int, has_bmcs: bool, cleanup: ExitStack) -> None:
        self.name, self.has_bmcs, self.cleanup = name, has_bmcs, cleanup
        self.hosts = [f"d{number}" for number in range(1, size + 1)]
        self.outside = ("ip", "netns", "exec", f"{name}-debian")
        self.debian("down")
        cleanup.callback(self.debian, "down")
        self.debian("bare", str(size), "--networkd", "--state-disk")
        run(*self.outside, "ip", "link", "set", "lo", "up")
        run(*self.outside, "ip", "address", "add", f"{CLIENT}/24", "dev", "hub")
        run(*self.outside, "ip", "address", "add", f"{POWER_SWITCH}/24", "dev", "manage")
        self.switch = Switch(name, POWER_SWITCH, POWER_PORT)
        cleanup.callback(self.switch.end)

    def debian(self, *words: str, given: str = "") -> str:
        """Runs a command of deploy/lab/debian, which takes a host's number in place of its name."""
        words = tuple(word[1:] if word in self.hosts else word for word in words)
        return run(HERE / "debian", "--name", self.name, *words, given=given)

    def on(self, host: str, script: str, given: str = "") -> str:
        return self.debian("on", host, "bash", "-c", script, given=given)

    def set_up(self) -> None:
        """Follows the tutorial, and changes no setting."""
        for host in self.hosts:
            self.on(host, PREPARE, self.switch.agent)
            self.debian("install", host)
        made = self.on("d1", "ha cluster make " + " ".join(f"{host}=10.88.0.1{host[1]}" for host in self.hosts))
        for host, token in zip(self.hosts[1:], re.findall(r"ha cluster join (\S+)", made), strict=True):
            self.on(host, f"ha cluster join {token}")
        wait("all nodes to join", self.are_online, every=0.5, limit=LIMIT_S)
        fencing = "--fence fence_lab"
        if self.has_bmcs:
            for host in self.hosts:
                bmc.start(host, STORE / self.name, self.outside, self.switch.agent, self.cleanup)
            self.on("d1", "ha secret set fence", f"{bmc.PASSWORD}\n")
            fencing = bmc.init_options(self.hosts)
        self.on("d1", f"ha init service --unit nginx --address {VIRTUAL_IP} {fencing}")
        self.on("d1", f"ha apply --wait={LIMIT_S}s")
        self.settled_active()

    def others(self, host: str) -> list[str]:
        return [one for one in self.hosts if one != host]

    def init(self, host: str) -> int:
        """Returns the pid of the host's systemd on this machine, or 0 while the host is off."""
        fields = read(str(STORE / self.name / host[1] / "init")).split()
        return int(fields[0]) if fields and read(f"/proc/{fields[0]}/net/dev") else 0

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

    def are_online(self) -> bool:
        return all(self.get(host, "status").get("nodesOnline") == len(self.hosts) for host in self.hosts)

    def holders(self) -> list[str]:
        """Returns the hosts whose kernels have the virtual IP."""
        return [host for host in self.hosts if f"|-- {VIRTUAL_IP}\n" in read(f"/proc/{self.init(host)}/net/fib_trie")]

    def serving(self) -> str:
        """Returns the host that answers a client at the virtual IP, or an empty string."""
        try:
            return run(*self.outside, "curl", "-sf", "--noproxy", "*", "-m", "1", f"http://{VIRTUAL_IP}/").strip()
        except LabError:
            return ""

    def settled_active(self) -> str:
        """Waits until every node reports a HEALTHY cluster with nothing to do, and returns the host that serves."""

        def active() -> str:
            statuses = (self.get(host, "status") for host in self.hosts)
            is_settled = all((one.get("state"), one.get("transition")) == ("HEALTHY", "settled") for one in statuses)
            return self.serving() if is_settled and self.are_online() else ""

        return wait("a HEALTHY cluster that serves", active, every=0.5, limit=LIMIT_S)

    def report(self) -> str:
        script = "timeout 20 sh -c 'ha status; ha events | tail -30' 2>&1; journalctl -u ha -n 40 -o short-precise"
        hosts = "".join(f"--- {host}\n{self.on(host, script)}" for host in self.hosts if self.init(host))
        return f"{hosts}--- requests to the power switch: {self.switch.requests}"
