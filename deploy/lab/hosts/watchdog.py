"""A watchdog for a host of the lab: a file that stands in for /dev/watchdog, with a time to set, a byte to pat it, and a V that
disarms it. When its time is over, the lab's power switch restarts the host. It runs outside of the host's processes.

usage: watchdog.py POWER_SOCKET HOST FILE      (in the host's mount namespace)
"""
import ctypes
import os
import select
import socket
import stat
import struct
import sys
import time

LOOK, SET_TIMEOUT, INVALID, UNKNOWN = 0.1, 0xC0045706, -22, -38
INIT, GETATTR, SETATTR, OPEN, WRITE, RELEASE, FLUSH, FORGET, INTERRUPT, IOCTL = 26, 3, 4, 14, 16, 18, 25, 2, 36, 39


def attributes():
    """A device-like file: nobody keeps anything of it."""
    return struct.pack("<QII", 0, 0, 0) + struct.pack("<6Q10I", 1, 0, 0, 0, 0, 0, 0, 0, 0, stat.S_IFREG | 0o600, 1, 0, 0, 0, 4096, 0)


class Watchdog:
    """The protocol of /dev/fuse for one file."""

    def __init__(self, path):
        with open(path, "wb"):
            pass
        self.kernel = os.open("/dev/fuse", os.O_RDWR)
        self.timeout, self.bites_at, self.is_disarmed = 60, None, False
        options = f"fd={self.kernel},rootmode=100600,user_id=0,group_id=0".encode()
        if ctypes.CDLL(None, use_errno=True).mount(b"lab", path.encode(), b"fuse", 0, options) != 0:
            raise OSError(ctypes.get_errno(), "no watchdog can be mounted")

    def pat(self):
        self.bites_at = time.monotonic() + self.timeout

    def answer(self, request):
        """What the kernel is told: an error, and bytes; None for what wants no answer."""
        _, kind, _, _ = struct.unpack_from("<IIQQ", request)
        body = request[40:]
        if kind == INIT:
            return 0, struct.pack("<IIIIHHII", 7, 31, 65536, 0, 1, 1, 4096, 1) + bytes(36)
        if kind in (GETATTR, SETATTR):
            return 0, attributes()
        if kind == OPEN:
            self.pat()
            return 0, struct.pack("<QII", 1, 5, 0)
        if kind == WRITE:
            size = struct.unpack_from("<I", body, 16)[0]
            self.is_disarmed = body[40:40 + size].endswith(b"V")
            self.pat()
            return 0, struct.pack("<II", size, 0)
        if kind == IOCTL:
            command = struct.unpack_from("<I", body, 12)[0]
            if command != SET_TIMEOUT:
                return INVALID, b""
            self.timeout = struct.unpack_from("<i", body, 32)[0]
            self.pat()
            return 0, struct.pack("<iIII", 0, 0, 0, 0) + struct.pack("<i", self.timeout)
        if kind == RELEASE:
            # As in Linux, closing an armed device feeds it once more.
            self.bites_at = None if self.is_disarmed else time.monotonic() + self.timeout
        return None if kind in (FORGET, INTERRUPT) else (0, b"") if kind in (RELEASE, FLUSH) else (UNKNOWN, b"")

    def serve(self):
        """Until its time is over; false when the host is gone before."""
        while self.bites_at is None or time.monotonic() < self.bites_at:
            if not select.select([self.kernel], [], [], LOOK)[0]:
                continue
            try:
                request = os.read(self.kernel, 135168)
            except OSError:
                return False
            answer = self.answer(request)
            if answer:
                error, content = answer
                os.write(self.kernel, struct.pack("<IiQ", 16 + len(content), error, struct.unpack_from("<Q", request, 8)[0]) + content)
        return True


def main(switch, host, path):
    watchdog = Watchdog(path)
    if watchdog.serve():
        # Whoever has the file open could not end while its last word waits for an answer.
        os.close(watchdog.kernel)
        with socket.socket(socket.AF_UNIX) as power:
            power.connect(switch)
            power.sendall(f"reboot {host} watchdog\n".encode())
            power.makefile().readline()


if __name__ == "__main__":
    main(*sys.argv[1:])
