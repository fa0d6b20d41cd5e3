"""Compares the throughput of a balancer with plain forwarding by the kernel. Used by balance.

Each case has its own client, director and server, so that plain forwarding runs without rules or connection tracking.
Direct routing's replies bypass the director, so it is compared with plain forwarding whose replies do the same.
Rates are per second of CPU time, so that other work on the machine affects them less."""

import json
import os
import resource
import statistics
import subprocess
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from drivers.webload import wrk_counts
from hosts.system import run
from labs import PROGRAM, LabError, read, wait

BASELINES = {"nat": "plain", "full-nat": "plain", "direct": "one-way"}
CASES = ("nat", "plain", "full-nat", "direct", "one-way")
ADDRESS, SERVERS = "10.89.1.100", ("10.89.2.11", "10.89.2.12")
PORTS = (80, 5201)
NGINX = """daemon off; master_process off; pid nginx.pid; events {}
http { access_log off; keepalive_requests 100000000; server { listen 80; return 200 ok; } }
"""
BALANCER = """balancers.p{port} {{
  listen = "{address}:{port}/tcp", forward = {forward}, check.port = 80
  servers {{ a.address = {servers[0]}, b.address = {servers[1]} }}
}}
"""


def shell(space: str, script: str) -> str:
    return run("ip", "netns", "exec", space, "bash", "-ec", script)


class Case:
    """Three network namespaces. `cleanup` removes them and ends their processes."""

    def __init__(self, prefix: str, name: str, cleanup: ExitStack) -> None:
        self.name, self.cleanup = name, cleanup
        self.client, self.director, self.server = (f"{prefix}-{name}-{role}" for role in "cds")
        self.target = ADDRESS if name in BASELINES else SERVERS[0]
        self.folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        self.connect()
        (self.folder / "nginx.conf").write_text(NGINX)
        self.server_pids = [
            self.start(self.server, "nginx", "-p", self.folder, "-c", "nginx.conf", "-e", "stderr"),
            self.start(self.server, "iperf3", "--server"),
        ]
        wait("the servers", lambda: all(map(self.listens, PORTS)))
        if name in BASELINES:
            self.balance()

    def connect(self) -> None:
        for space in (self.client, self.director, self.server):
            run("ip", "netns", "add", space)
            self.cleanup.callback(run, "ip", "netns", "del", space)
            shell(space, "ip link set lo up; sysctl -q net.ipv4.conf.{all,default}.rp_filter=0")
        self.link(self.client, "10.89.1.2", self.director, "10.89.1.1", "front")
        self.link(self.server, SERVERS[0], self.director, "10.89.2.1", "back")
        shell(self.client, "ip route add default via 10.89.1.1")
        shell(self.director, f"sysctl -q net.ipv4.ip_forward=1; ip addr add {ADDRESS}/24 dev front")
        shell(self.server, f"ip addr add {SERVERS[1]}/24 dev back; ip route add default via 10.89.2.1")
        if self.name in ("direct", "one-way"):
            self.link(self.server, "10.89.3.1", self.client, "10.89.3.2", "bypass")
            shell(self.server, f"ip route add 10.89.1.2 via 10.89.3.2; ip addr add {ADDRESS}/32 dev lo")

    def link(self, first: str, first_address: str, second: str, second_address: str, device: str) -> None:
        shell(first, f"ip link add {device} type veth peer name {device} netns {second}")
        for space, address in ((first, first_address), (second, second_address)):
            shell(space, f"ip addr add {address}/24 dev {device}; ip link set {device} up")

    def balance(self) -> None:
        program = Path(PROGRAM, "ha")
        file, control = self.folder / "vrrp.conf", self.folder / "vrrp.sock"
        values = {"address": ADDRESS, "forward": self.name, "servers": SERVERS}
        file.write_text("".join(BALANCER.format(port=port, **values) for port in PORTS))
        self.start(self.director, program, "vrrp", "run", file, "--control", control)
        wait("the rules", lambda: shell(self.director, "nft list ruleset").count("vmap") == len(PORTS))

    def start(self, space: str, *words: str | Path) -> int:
        with (self.folder / "log").open("a") as log:
            process = subprocess.Popen(["ip", "netns", "exec", space, *words], stdout=log, stderr=log)
        self.cleanup.callback(process.wait)
        self.cleanup.callback(process.terminate)
        return process.pid

    def listens(self, port: int) -> bool:
        return bool(shell(self.server, f"ss -Hltn sport = {port}"))

    def cpu_s(self) -> float:
        """The CPU time of the servers and of all finished clients, with the kernel's work on their packets."""
        clients = resource.getrusage(resource.RUSAGE_CHILDREN)
        servers_ns = sum(int(read(f"/proc/{pid}/schedstat").split()[0]) for pid in self.server_pids)
        return clients.ru_utime + clients.ru_stime + servers_ns / 1e9

    def timed(self, *words: str) -> tuple[str, float]:
        before_s = self.cpu_s()
        return run("nsenter", f"--net=/run/netns/{self.client}", *words), self.cpu_s() - before_s

    def stream(self) -> float:
        wait("an idle iperf3", lambda: self.listens(5201))
        output, cpu_s = self.timed("iperf3", "--client", self.target, "--time", "1", "--json")
        result = json.loads(output)
        if "error" in result:
            raise LabError(f"iperf3 failed with {self.name}: {result['error']}")
        return float(result["end"]["sum_received"]["bytes"]) * 8 / 1e6 / cpu_s

    def requests(self, *options: str) -> float:
        output, cpu_s = self.timed("wrk", "-t1", "-c8", "-d1s", "--timeout", "1m", *options, f"http://{self.target}/")
        completed, failed = wrk_counts(output)
        if failed or not completed:
            raise LabError(f"wrk failed with {self.name}: {output}")
        return completed / cpu_s


WORKLOADS: dict[str, Callable[[Case], float]] = {
    "one TCP stream, Mbit/s": Case.stream,
    "keep-alive requests/s": Case.requests,
    "new connections/s": lambda case: case.requests("-H", "Connection: close"),
}


def measure(prefix: str, rounds: int) -> None:
    # On one core, the result is the total work for each request, and does not depend on where the processes run.
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    print(f"load average before: {os.getloadavg()[0]:.1f}; medians of {rounds} rounds, and the range of the ratios")
    with ExitStack() as cleanup:
        cases = [Case(prefix, name, cleanup) for name in CASES]
        for title, workload in WORKLOADS.items():
            results = [
                {case.name: workload(case) for case in (reversed(cases) if number % 2 else cases)}
                for number in range(rounds)
            ]
            print(title)
            for name, baseline in BASELINES.items():
                ratios = [result[name] / result[baseline] for result in results]
                own, plain = (statistics.median(result[key] for result in results) for key in (name, baseline))
                print(
                    f"  {name:9}{own:8.0f} / {plain:6.0f}  ratio {statistics.median(ratios):.2f} "
                    f"({min(ratios):.2f} to {max(ratios):.2f})"
                )
    print(f"load average after: {os.getloadavg()[0]:.1f}")
