"""The hosts of a layout, with their service under its cluster manager."""

import errno
import shlex
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress

from hosts.debianhosts import POWER_PORT, STORE
from hosts.sitehosts import POWER_SWITCH, Site
from hosts.system import enter_network
from labs import LabError

from scenarios.randomlab.layouts import Layout

COMMAND_LIMIT_S = 60
# A host's kernel refuses a connection to this port at once, however busy its processes are.
CLOSED_PORT, REFUSAL_S = 9, 0.3


class Stage(Site):
    def __init__(self, name: str, layout: Layout, cleanup: ExitStack) -> None:
        super().__init__(name, layout.size, cleanup, "--root-disk")
        self.layout, self.service, self.manager = layout, layout.service, layout.manager
        self.servers = self.hosts[: layout.servers]

    def set_up(self) -> None:
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda host: self.shell(host, self.service.preparation(host == "d1")), self.servers))
        # What the lab wrote must survive the first power cut. The manager has to sync its own files.
        self.manager.install(self)
        for host in self.hosts:
            self.shell(host, "sync -f /")
        self.manager.start(self, self.servers, self.service)

    def is_awake(self, host: str) -> bool:
        return bool(self.init(host)) and not (STORE / self.prefix / f"{host[1]}.paused").exists()

    def attempt(self, host: str, script: str) -> tuple[bool, str]:
        """Runs a command that may fail or hang during a fault. Returns whether it succeeded, and its output."""
        try:
            return True, self.shell(host, f"cd /run; timeout -k 5 {COMMAND_LIMIT_S} bash -c {shlex.quote(script)} 2>&1")
        except LabError as error:
            return False, str(error).rpartition(" 2>&1: ")[2]

    def power_on(self, host: str) -> None:
        """Does nothing if the host is on or dead. It takes turns with the requests of the cluster."""
        with self.switch.outlets[host]:
            if not self.init(host):
                # A host that has shut down leaves its ports and cgroups behind.
                self.debian("cut", host)
                if not self.switch.power_on(host) and host not in self.switch.broken:
                    raise LabError(f"{host} does not start")

    def pid(self, host: str, command: str) -> int:
        """Returns the pid that a command prints on the host, or 0."""
        with suppress(ValueError):
            return int(self.attempt(host, command)[1])
        return 0

    def enter_network(self) -> None:
        """Moves the calling thread, and no other, to the hosts' network."""
        enter_network(self.namespace)

    def answers(self, *addresses: str) -> bool:
        """Returns whether a kernel answers at any of these addresses."""

        def refuses(address: str) -> bool:
            with socket.socket() as probe:
                probe.settimeout(REFUSAL_S)
                return probe.connect_ex((address, CLOSED_PORT)) == errno.ECONNREFUSED

        with ThreadPoolExecutor(initializer=self.enter_network) as pool:
            return any(pool.map(refuses, addresses))

    def power_status_s(self) -> float:
        """Returns how long the power switch takes to answer a question."""

        def ask() -> None:
            with socket.create_connection((POWER_SWITCH, POWER_PORT), COMMAND_LIMIT_S) as connection:
                connection.sendall(b"status d1\n")
                connection.recv(100)

        began = time.monotonic()
        with ThreadPoolExecutor(initializer=self.enter_network) as pool:
            pool.submit(ask).result()
        return time.monotonic() - began
