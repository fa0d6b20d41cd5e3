"""A lab with hosts n1 and n2 in one subnet, n3 in another, the client in a third, and a router between them."""

import os
import re
import signal
import subprocess
import textwrap
from pathlib import Path
from typing import Any

from labs import Lab, wait

from hosts.system import run

PAGE = Path(__file__).resolve().parents[3] / "docs/routed-addresses.md"
SUBNET = {"n1": 1, "n2": 1, "n3": 2}
ADDRESS = {host: f"10.{subnet}.0.1{host[1]}" for host, subnet in SUBNET.items()}
SEGMENTS = (("p1", "p2", "r1"), ("p3", "r2"), ("pc", "r3"))
SERVER = """import socket
server = socket.create_server(("::", 80), family=socket.AF_INET6, dualstack_ipv6=True)
while True:
    with server.accept()[0] as client:
        client.send(socket.gethostname().encode())
"""
# Each connection has another source port, so the router's hash spreads them over all its routes.
CLIENT = """import socket, sys
for _ in range(40):
    try:
        print(socket.create_connection((sys.argv[1], 80), timeout=1).recv(9).decode())
    except OSError:
        print("nobody")
        break
"""
BASE = """cluster { name = sites, properties { fencing-action = off, confirm-removals = false } }
fencing.power { agent = fence_lab, targets = [n1, n2, n3] }
rsc-defaults.resource-stickiness = 100
"""


def documented(word: str) -> str:
    """Returns the first code block of the manual page that contains the word."""
    blocks = re.findall(r"(?ms)^ *```\w*\n(.*?)^ *```$", PAGE.read_text(encoding="utf8"))
    return textwrap.dedent(next(block for block in blocks if word in block))


class Subnets:
    def __init__(self, prefix: str) -> None:
        os.environ.update(HA_LAB_ENGINE="embedded", HA_LAB_OFF="1")
        self.lab = Lab(prefix)
        self.router, self.switch = f"{prefix}-router", f"{prefix}-switch"
        self.directory = Path(self.lab.folder, "router")
        self.processes: list[subprocess.Popen[bytes]] = []

    def build(self, lost_after_ms: int) -> None:
        """Creates the network. The hosts stay powered off."""
        self.down()
        self.lab.up(len(SUBNET), lost_after_ms)
        self.directory.mkdir()
        nodes = Path(self.lab.folder, "nodes.conf")
        nodes.write_text(re.sub(r"10\.77\.0\.1(\d)", lambda found: ADDRESS[f"n{found[1]}"], nodes.read_text()))
        subprocess.run(["ip", "netns", "add", self.router], check=True)
        self.on_router("ip", "link", "set", "lo", "up")
        for family in ("ipv4", "ipv6"):
            self.on_router(
                "sysctl", "-qw", f"net.{family}.conf.all.forwarding=1", f"net.{family}.fib_multipath_hash_policy=1"
            )
        for number, network in ((1, 1), (2, 2), (3, 77)):
            self.on_router(
                "ip", "link", "add", f"eth{number}", "type", "veth", "peer", f"r{number}", "netns", self.switch
            )
            subprocess.run(["ip", "-n", self.switch, "link", "set", f"r{number}", "master", "br0", "up"], check=True)
            self.on_router("ip", "addr", "add", f"10.{network}.0.1/24", "dev", f"eth{number}")
            self.on_router("ip", "addr", "add", f"fd00:{network}::1/64", "dev", f"eth{number}", "nodad")
            self.on_router("ip", "link", "set", f"eth{number}", "up")
        pairs = ", ".join(f"{one} . {other}" for ports in SEGMENTS for one in ports for other in ports)
        rules = (
            "add table bridge segments;"
            " add chain bridge segments pass { type filter hook forward priority 1; policy drop; };"
            f" add rule bridge segments pass iifname . oifname {{ {pairs} }} accept"
        )
        subprocess.run(["ip", "netns", "exec", self.switch, "nft", rules], check=True)
        self.lab.run("client", "ip", "addr", "add", "fd00:77::200/64", "dev", "eth0", "nodad")
        for gateway in ("10.77.0.1", "fd00:77::1"):
            self.lab.run("client", "ip", "route", "add", "default", "via", gateway)

    def boot(self, extra: str = "") -> None:
        """Boots the hosts. Each runs the shell command `extra` before its daemon starts."""
        for host, subnet in SUBNET.items():
            server = self.lab.put(host, "server.py", SERVER)
            script = f"""#!/bin/sh
                cd {self.lab.folder}/{host}
                ip addr add {ADDRESS[host]}/24 dev eth0; ip addr add fd00:{subnet}::1{host[1]}/64 dev eth0 nodad
                ip link set eth0 up; ip route add default via 10.{subnet}.0.1; ip route add default via fd00:{subnet}::1
                /usr/bin/python3 -SE {server} &
                {extra}
            """
            self.lab.put(host, "network", script, "755")
        for host in SUBNET:
            self.lab.run("power", host[1], "on")
        wait("three online nodes", lambda: all(self.status(host).get("nodesOnline") == len(SUBNET) for host in SUBNET))

    def down(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
        self.processes.clear()
        found = subprocess.run(["ip", "netns", "pids", self.router], capture_output=True, text=True, check=False)
        for pid in found.stdout.split():
            os.kill(int(pid), signal.SIGKILL)
        subprocess.run(["ip", "netns", "del", self.router], capture_output=True, check=False)
        self.lab.down()

    def on_router(self, *words: str) -> str:
        return run("ip", "netns", "exec", self.router, *words)

    def start_on_router(self, name: str, *words: str) -> subprocess.Popen[bytes]:
        """Starts a program whose output goes to the file `name` in the router's directory."""
        with (self.directory / name).open("ab") as log:
            self.processes.append(
                subprocess.Popen(["ip", "netns", "exec", self.router, *words], stdout=log, stderr=log)
            )
        return self.processes[-1]

    def status(self, host: str) -> dict[str, Any]:
        return self.lab.status(host) or {}

    def ha(self, host: str, *words: str) -> str:
        result = self.lab.run("shell", host[1], self.lab.program, *words)
        return result.stdout + result.stderr

    def apply(self, text: str) -> str:
        return self.ha("n1", "apply", "--yes", self.lab.put("n1", "cluster.conf", BASE + text))

    def holders(self, asked: str, resource: str) -> list[str]:
        resources = self.status(asked).get("resources", [])
        return next((one["on"] for one in resources if one["id"] == resource and one["state"] == "started"), [])

    def answers(self, address: str) -> set[str]:
        """Returns the hosts that answer the client at an address, and "nobody" if a connection fails."""
        return set(self.lab.run("client", "/usr/bin/python3", "-SE", "-c", CLIENT, address).stdout.split())

    def expect(self, what: str, address: str, hosts: set[str]) -> None:
        wait(
            f"all traffic for {address} on {sorted(hosts)} after {what}",
            lambda: self.answers(address) == hosts,
            every=0.3,
        )

    def expect_state(self, host: str, state: str) -> None:
        wait(f"the state {state} on {host}", lambda: self.status(host).get("state") == state, every=0.3, limit=120)
