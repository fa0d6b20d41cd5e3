"""The story of ./demo: at default settings, the active host pauses, loses power and hangs. ./demo removes the lab."""

import argparse
import sys
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

from labs import Lab, LabError, finish, wait

BOLD, PLAIN = ("\033[1m", "\033[0m") if sys.stdout.isatty() else ("", "")
PAUSE_S = 3
CONFIGURATION = Path(__file__).resolve().parents[1] / "web.conf"


def step(text: str) -> None:
    print(f"\n{BOLD}{text}{PLAIN}", flush=True)


class Demo:
    def __init__(self, prefix: str) -> None:
        self.lab = Lab(prefix)
        self.outages: list[tuple[str, float]] = []
        self.twice: Counter[str] = Counter()

    def show(self, host: str, *words: str) -> None:
        print(self.lab.on(host, self.lab.program, *words).rstrip(), flush=True)

    def statuses(self) -> list[dict[str, Any]]:
        return [self.lab.status(host) or {} for host in self.lab.hosts]

    def active(self) -> str:
        """Waits until all hosts report a HEALTHY cluster with nothing to do, and returns the one that serves."""

        def is_settled() -> bool:
            wanted = ("HEALTHY", "settled", len(self.lab.hosts))
            found = {(one.get("state"), one.get("transition"), one.get("nodesOnline")) for one in self.statuses()}
            return found == {wanted}

        return wait("a HEALTHY cluster", lambda: self.lab.holders("server") if is_settled() else [], every=0.3)[0]

    def start(self) -> None:
        step("2  Start three hosts, a client and a simulated PDU for fencing")
        self.lab.up(3, "default")
        wait("the hosts to form a cluster", lambda: all(one.get("coordinator") for one in self.statuses()))
        print(self.lab.run("status").stdout.rstrip())
        print("The cluster has the default settings. It tolerates 8 s of silence from a host (lost-after).")
        step("3  Apply the cluster configuration: deploy/lab/web.conf")
        self.show("n1", "apply", str(CONFIGURATION), "--wait=60s")
        self.active()
        self.show("n2", "status")
        print("\nFrom now on, a client requests http://10.77.0.100 every 5 ms.", flush=True)

    def incident(self, title: str, host: str, cause: Callable[[], object], fails_over: bool) -> None:
        """Causes a fault of the active host, and reports what the cluster did and what the client saw."""
        with self.lab.watch("probe") as probe, self.lab.watch("witness") as witness:
            try:
                began = time.time()
                print(f"{time.strftime('%H:%M:%S', time.gmtime(began))}.{int(began % 1 * 1000):03} UTC", flush=True)
                cause()
                if fails_over:
                    wait("the web server to fail over", lambda: set(self.lab.holders("server")) - {host})
                # Until the lost host has rejoined, two hosts could still run the service.
                server = self.active()
                self.lab.run("client", "curl", "-sf", "--noproxy", "*", "-m", "30", "http://10.77.0.100")
                client, seen = finish(probe), finish(witness)
            finally:
                probe.kill()
                witness.kill()
        fenced = [act["target"] for act in self.lab.power_acts(began)]
        if fenced != ([host] if fails_over else []) or (server != host) != fails_over:
            raise LabError(f"after the fault of {host}, the PDU fenced {fenced or 'no host'}, and {server} serves")
        if fails_over:
            self.show(server, "events", "--since", f"{int(time.time() - began) + 1}s")
            print(f"\n{host} was fenced, and has booted and rejoined. The web server now runs on {server}.")
        elif len(seen["history"]["server"]) == 1:
            print(f"No host was fenced, and the web server on {host} was not restarted.")
        else:
            raise LabError(f"the pause restarted the web server: {seen['history']['server']}")
        self.twice.update(seen["twice"])
        self.outages.append((title, client["gap_ms"] / 1000))
        print(f"longest outage seen by the client: {client['gap_ms']:.0f} ms", flush=True)

    def faults(self) -> None:
        host = self.active()
        step(f"4  Pause {host} for {PAUSE_S} s, as a snapshot of a virtual machine does")
        self.incident(f"paused for {PAUSE_S} s", host, lambda: self.lab.run("pause", host[1:], str(PAUSE_S)), False)
        step(f"5  Power off {host}. The PDU reports it as off, so the cluster need not wait for lost-after")
        self.incident("powered off", host, lambda: self.lab.run("kill", host[1:]), True)
        host = self.active()
        step(f"6  Let {host} hang. The PDU reports it as on, so the cluster waits 8 s before it resets the host")
        self.incident("hung", host, lambda: self.lab.run("pause", host[1:]), True)

    def maintenance(self) -> None:
        host = self.active()
        other = self.lab.others(host)[0]
        step(f"7  Drain {host} for maintenance")
        self.show(other, "node", "drain", host, "--reason", "kernel update", "--wait=30s")
        step("8  Explain where the web server runs, and why")
        self.show(other, "why", "www")
        self.show(other, "node", "undrain", host, "--wait=30s")

    def summary(self) -> None:
        step("The client's outage when the active host was")
        for title, outage_s in self.outages:
            print(f"  {title:16}{outage_s:5.1f} s")
        print(
            f"split-brain check: the virtual IP was seen on two hosts at once {self.twice['address']} times, "
            f"the web server {self.twice['server']} times"
        )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--prefix", default="demo")
    parser.add_argument("--keep", action="store_true", help="end with commands to try on the running cluster")
    options = parser.parse_args()
    demo = Demo(options.prefix)
    try:
        demo.start()
        demo.faults()
        demo.maintenance()
    except LabError as error:
        print(f"demo: {error}", file=sys.stderr)
        return 1
    demo.summary()
    if options.keep:
        step("The demo cluster is still running. Try these commands:")
        for words, effect in (
            ("shell 1", "open a shell on n1, then run: ha status -w"),
            ("kill 2", "power off n2"),
            ("pause 2 5", "pause n2 for 5 s"),
            ("cut 3", "disconnect n3 from the network ('heal 3' reconnects it)"),
            ("down", "remove the demo cluster"),
        ):
            print(f"  deploy/lab/lab --prefix {options.prefix} {words:12} {effect}")
    return 1 if demo.twice.total() else 0


if __name__ == "__main__":
    sys.exit(main())
