"""The hosts of deploy/lab/debian, with their client and their power switch. Every scenario on them starts here."""

import os
import re
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from labs import HERE, Lab, LabError, read, wait
from switch import Switch

from hosts.system import run

STORE = Path(os.environ.get("HA_LAB_ROOT", "/tmp"), "ha-debian")
CLIENT, VIRTUAL_IP, POWER_PORT = "10.88.0.1", "10.88.0.100", 9000
LIMIT_S = 180
# The first boot also makes the root file system.
BOOT_LIMIT_S = 1800
REPORT = """timeout 20 sh -c 'ha status; ha events | tail -30' 2>&1
journalctl -u ha -n 40 -o short-precise; systemctl --failed --no-legend"""


def address_of(host: str) -> str:
    return f"{CLIENT}{host[1]}"


class DebianHosts(Lab):
    """The hosts d1 to dN. `client` is the prefix of a command outside them, and `cleanup` ends with them."""

    program, network, address = "/usr/bin/ha", CLIENT, VIRTUAL_IP
    enter, command_limit_s = "on", None
    tool, status_limit_s = "debian", 5
    client_addresses: tuple[str, ...] = (f"{CLIENT}/24 dev hub",)
    switch: Switch

    def __init__(self, name: str, size: int = 0, stack: str = "ha") -> None:
        super().__init__(name, stack)
        self.folder, self.word = str(STORE / name), [f"{HERE}/{self.tool}", "--name", name]
        self.hosts = [f"d{number}" for number in range(1, size + 1)]
        self.namespace = f"{name}-debian"
        self.client = ("ip", "netns", "exec", self.namespace)
        self.cleanup = ExitStack()

    def debian(self, *words: str) -> str:
        """Runs a command of deploy/lab/debian, which takes a host's number in place of its name."""
        return self.run(*(word[1:] if word in self.hosts else word for word in words)).stdout

    def shell(self, host: str, script: str, given: str = "") -> str:
        return self.on(host, "bash", "-c", script, given=given)

    def put(self, host: str, path: str, text: str, mode: str = "644") -> str:
        self.on(host, "sh", "-c", 'cat > "$1" && chmod "$2" "$1"', "sh", path, mode, given=text, timeout=None)
        return path

    def init(self, host: str) -> int:
        fields = read(f"{self.folder}/{host[1]}/init").split()
        if len(fields) != 2 or not read(f"/proc/{fields[0]}/net/dev"):
            return 0
        # The pid of a host that is off may be in use again, so the process's start time must match too.
        return int(fields[0]) if read(f"/proc/{fields[0]}/stat").rpartition(") ")[2].split()[19:20] == fields[1:] else 0

    def boot(self, *options: str, command: str = "bare") -> None:
        """Replaces any hosts of this name."""
        self.down()
        self.run(command, str(len(self.hosts)), *options, timeout=BOOT_LIMIT_S)
        for address in self.client_addresses:
            run(*self.client, "ip", "address", "add", *address.split())

    def start_switch(self, address: str = CLIENT, on_fence: Callable[[str], None] = lambda host: None) -> None:
        """Also gives each host the agent fence_lab."""
        self.switch = Switch(self.prefix, address, POWER_PORT, self.tool, on_fence)
        self.cleanup.callback(self.switch.end)
        for host in self.hosts:
            self.put(host, "/usr/sbin/fence_lab", self.switch.agent, "755")

    def form(self, witnesses: Sequence[str] = (), lost_after: str = "", options: str = "") -> None:
        """Creates a cluster of the installed package as the tutorial does, with `options` of 'ha cluster make'."""
        servers = [host for host in self.hosts if host not in witnesses]
        made = self.shell("d1", f"ha cluster make {options} " + " ".join(f"{one}={address_of(one)}" for one in servers))
        if lost_after:
            self.shell("d1", f"printf 'revision = 2\\nlost-after = {lost_after}\\n' >> /etc/ha/nodes.conf")
            self.shell("d1", "systemctl restart ha")
            wait("the cluster port of d1", lambda: self.shell("d1", "ss -Hltn sport = 5490"))
        for host, token in zip(servers[1:], re.findall(r"ha cluster join (\S+)", made), strict=True):
            self.shell(host, f"ha cluster join {token}")
        wait("the nodes to join", lambda: self.are_online(servers), every=0.5, limit=LIMIT_S)
        for host in witnesses:
            added = self.shell("d1", f"ha node add {host}={address_of(host)} --witness")
            self.shell(host, re.findall(r"ha cluster join \S+", added)[0])
        wait("all nodes to join", self.are_online, every=0.5, limit=LIMIT_S)

    def view(self, host: str) -> dict[str, Any]:
        """Returns the status, which is empty without an answer. It starts no ha command, which would load the hosts."""
        return self.status(host, self.status_limit_s) or {}

    def are_online(self, hosts: Sequence[str] = ()) -> bool:
        hosts = hosts or self.hosts
        return all(self.view(host).get("nodesOnline") == len(hosts) for host in hosts)

    def is_healthy(self) -> bool:
        """Returns whether every node reports a HEALTHY cluster with nothing to do."""
        views = map(self.view, self.hosts)
        return all((one.get("state"), one.get("transition")) == ("HEALTHY", "settled") for one in views)

    def report(self) -> str:
        return "".join(f"--- {host}\n{self.on(host, 'bash', '-c', REPORT, check=False)}" for host in self.living())

    def down(self) -> None:
        try:
            self.cleanup.close()
        finally:
            super().down()

    @contextmanager
    def judged(self) -> Iterator[None]:
        """Surrounds a scenario, and removes the hosts afterwards. A LabError ends the program with the hosts' logs."""
        try:
            yield
        except LabError as error:
            sys.exit(f"{error}\n{self.report()}")
        finally:
            self.down()
        print("all checks passed")
