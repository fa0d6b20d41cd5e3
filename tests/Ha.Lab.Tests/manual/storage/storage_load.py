"""The load of the storage tests, which runs on their hosts.

  append FILE   lock the file, append numbered rows, and copy each acknowledged row to /run/acknowledged
  report FILE   write to the file, and send this host's name to the observer after each acknowledged write
  observe       list the names that arrive in /run/writers"""

import fcntl
import itertools
import os
import socket
import sys
import time

PORT = 9100
PAUSE_S = 0.5


def open_synchronous(path: str) -> int:
    return os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_DSYNC, 0o644)


def append(path: str) -> None:
    """Exits at the first error. Linux's NFS client also fails a write if the server has lost the lock."""
    file = open_synchronous(path)
    fcntl.lockf(file, fcntl.LOCK_EX)
    with open("/run/acknowledged", "wb", buffering=0) as acknowledged:
        for number in itertools.count(1):
            row = b"%d\n" % number
            os.write(file, row)
            acknowledged.write(row)
            time.sleep(PAUSE_S)


def report(path: str) -> None:
    file, name = open_synchronous(path), socket.gethostname().encode() + b"\n"
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        while True:
            os.write(file, name)
            sender.sendto(name, ("observer", PORT))
            time.sleep(PAUSE_S)


def observe() -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as receiver, open("/run/writers", "wb", buffering=0) as writers:
        receiver.bind(("observer", PORT))
        while True:
            writers.write(receiver.recv(100))


match sys.argv[1:]:
    case ["append", target]:
        append(target)
    case ["report", target]:
        report(target)
    case ["observe"]:
        observe()
    case _:
        sys.exit(__doc__)
