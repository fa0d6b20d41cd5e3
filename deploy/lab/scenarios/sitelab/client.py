"""Watches the service from outside the cluster."""

import json
import signal
import subprocess
import threading

from hosts.debianhosts import LIMIT_S, VIRTUAL_IP
from hosts.sitehosts import Site
from labs import HERE, LabError


class Client:
    """Requests the page every 5 ms, and notices if two hosts have the virtual IP at the same time."""

    def __init__(self, cluster: Site) -> None:
        self.cluster, self.is_over = cluster, threading.Event()
        self.both: list[str] = []
        command = [*cluster.client, f"{HERE}/hosts/probe", str(3 * LIMIT_S), "--address", VIRTUAL_IP]
        self.probe = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)

    def __enter__(self) -> "Client":
        """Returns after the first response."""
        assert self.probe.stdout is not None
        self.probe.stdout.readline()
        threading.Thread(target=self.watch_address, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.is_over.set()
        self.probe.kill()
        self.probe.wait()

    def watch_address(self) -> None:
        while not self.is_over.wait(0.05):
            holders = self.cluster.holders("address")
            # The second look excludes a move between the reads of two hosts.
            if len(holders) > 1 and self.cluster.holders("address") == holders:
                self.both = holders

    def outage_s(self, server: str) -> float:
        """Ends the requests, and returns the longest time without a response. The last one must be from `server`."""
        self.probe.send_signal(signal.SIGINT)
        seen = json.loads(self.probe.communicate(timeout=LIMIT_S)[0])
        if self.both:
            raise LabError(f"{' and '.join(self.both)} had the virtual IP at the same time")
        if seen["to"] != server:
            raise LabError(f"the client's last response is not from {server}: {seen}")
        return float(seen["gap_ms"]) / 1000
