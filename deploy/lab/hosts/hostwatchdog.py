"""Gives a running Debian host of the lab the simulated /dev/watchdog of watchdog.py. The process stays outside the
host's PID namespace. It exits with 0 when the watchdog expires, and its parent then resets the host.

usage: python3 -m hosts.hostwatchdog PID_OF_THE_HOSTS_INIT"""

import ctypes
import os
import stat
import sys

from hosts.watchdog import Watchdog

CLONE_NEWNS = 0x20000


def main(init: str) -> int:
    fuse = os.stat("/dev/fuse").st_rdev
    if ctypes.CDLL(None).setns(os.open(f"/proc/{init}/ns/mnt", os.O_RDONLY), CLONE_NEWNS) != 0:
        return 1
    os.mknod("/dev/fuse", stat.S_IFCHR | 0o600, fuse)
    return 0 if Watchdog("/dev/watchdog").serve() else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
