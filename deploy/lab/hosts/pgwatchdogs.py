"""Simulated watchdogs for the hosts of pghosts.py."""

import subprocess
import sys
import threading

from labs import HERE, read

from hosts.pghosts import Hosts

# The simulated device appears a moment after the host's init has started.
NODE_SETUP = """echo 'watchdog = /dev/watchdog' >> /etc/ha/node.conf
mkdir -p /etc/systemd/system/ha.service.d
cat > /etc/systemd/system/ha.service.d/lab.conf <<'END'
[Service]
ExecStartPre=/bin/sh -c 'until grep -q " /dev/watchdog " /proc/mounts; do sleep 0.1; done'
END
systemctl daemon-reload
"""


class HostWatchdog(threading.Thread):
    """Gives a host a watchdog at each boot, and resets the host when it expires."""

    def __init__(self, hosts: Hosts, host: str) -> None:
        super().__init__(daemon=True)
        self.hosts, self.host, self.resets = hosts, host, 0
        self.is_over = threading.Event()

    def run(self) -> None:
        while not self.is_over.wait(0.1):
            init = self.hosts.init(self.host)
            if self.has_systemd(init) and self.expires(init):
                self.resets += 1
                self.hosts.debian("cut", self.host)
                threading.Thread(target=self.hosts.debian, args=("boot", self.host), daemon=True).start()

    @staticmethod
    def has_systemd(init: int) -> bool:
        """Before it becomes systemd, the host's first process still has this machine's /dev."""
        return read(f"/proc/{init}/comm") == "systemd\n"

    def expires(self, init: int) -> bool:
        """Returns False when the host is powered off first."""
        with subprocess.Popen([sys.executable, "-B", "-m", "hosts.hostwatchdog", str(init)], cwd=HERE) as device:
            while device.poll() is None and self.hosts.init(self.host) == init and not self.is_over.wait(0.05):
                pass
            device.kill()
        return device.returncode == 0


def start_watchdogs(hosts: Hosts, setup: str = "") -> list[HostWatchdog]:
    """Gives each server a watchdog until the hosts are removed, and runs the further script `setup` there."""
    watchdogs = [HostWatchdog(hosts, host) for host in hosts.servers]
    for watchdog in watchdogs:
        watchdog.start()
        hosts.cleanup.callback(watchdog.is_over.set)
        hosts.shell(watchdog.host, NODE_SETUP + setup)
    return watchdogs
