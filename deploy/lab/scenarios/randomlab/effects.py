"""Shows from outside the hosts that a fault has taken effect. Each function takes the pid of a host's systemd."""

import os
import re
from contextlib import suppress

from labs import read

# A full disk has less than this. Its host may free a little before it is measured.
FULL_BYTES = 4 << 20


class NoEffectError(Exception):
    """A step has changed nothing. Its text says how that showed."""


def require(is_met: object, otherwise: str) -> None:
    if not is_met:
        raise NoEffectError(otherwise)


def process_state(init: int, pid: int) -> str:
    """Returns the letter of ps for a process of the host, or an empty string if it has exited."""
    return read(f"/proc/{init}/root/proc/{pid}/stat").rpartition(") ")[2][:1].strip("ZX")


def is_frozen(init: int) -> bool:
    return "frozen 1" in read(f"/proc/{init}/root/sys/fs/cgroup/init.scope/cgroup.events")


def has_lost_carrier(init: int) -> bool:
    return read(f"/proc/{init}/root/sys/class/net/eth0/carrier") == "0\n"


def is_full(init: int, directory: str) -> bool:
    with suppress(OSError):
        disk = os.statvfs(f"/proc/{init}/root{directory}")
        return disk.f_bavail * disk.f_frsize < FULL_BYTES
    return False


def write_to(init: int, directory: str) -> None:
    """Returns when the directory's disk has accepted or refused a write."""
    with suppress(OSError):
        os.utime(f"/proc/{init}/root{directory}")


def cpu_wait_s(init: int) -> float:
    """Returns for how long since its boot the host had work and no CPU, or 0 if the kernel does not count that."""
    found = re.search(r"full .* total=(\d+)", read(f"/proc/{init}/root/sys/fs/cgroup/cpu.pressure"))
    return int(found[1]) / 1e6 if found else 0
