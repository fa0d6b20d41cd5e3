"""The hosts of a layout, with their service under its cluster manager."""

import os
import shlex
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress

from labs import LabError
from pghosts import STORE
from sitelab.site import Site

from randomlab.layouts import Layout

COMMAND_LIMIT_S = 60


def find_root() -> None:
    """Selects the root file system of the manual's hosts, which has the databases and Pacemaker."""
    if not os.environ.setdefault("HA_DEBIAN_ROOT", str(next(STORE.glob("bookworm-postgresql-15_*_nftables"), ""))):
        raise LabError("The hosts have no root file system yet. Run 'deploy/lab/random-faults root'.")


class Stage(Site):
    def __init__(self, name: str, layout: Layout, cleanup: ExitStack) -> None:
        super().__init__(name, layout.size, cleanup, "--root-disk")
        self.service, self.manager = layout.service, layout.manager
        self.servers = self.hosts[: layout.servers]

    def set_up(self) -> None:
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda host: self.on(host, self.service.preparation(host == "d1")), self.servers))
        # What the lab wrote must survive the first power cut. The manager has to sync its own files.
        self.manager.install(self)
        for host in self.hosts:
            self.on(host, "sync -f /")
        self.manager.start(self, self.servers, self.service)

    def is_awake(self, host: str) -> bool:
        return bool(self.init(host)) and not (STORE / self.name / f"{host[1]}.paused").exists()

    def attempt(self, host: str, script: str) -> tuple[bool, str]:
        """Runs a command that may fail or hang during a fault. Returns whether it succeeded, and its output."""
        try:
            return True, self.on(host, f"cd /run; timeout -k 5 {COMMAND_LIMIT_S} bash -c {shlex.quote(script)} 2>&1")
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

    def server_pid(self, host: str) -> int:
        with suppress(ValueError):
            return int(self.attempt(host, self.service.pid_command)[1])
        return 0
