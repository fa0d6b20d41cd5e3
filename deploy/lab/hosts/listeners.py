"""Asks the kernel whether a lab host listens on a TCP port, as `ss -lt` does; see sock_diag(7).

Each read of /proc/PID/net/tcp walks the connections of the whole machine, so an observer that polls it needs a core.
"""

import ctypes
import os
import socket
import struct
from pathlib import Path

CLONE_NEWNET = 0x40000000
NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY = 4, 20
NLM_F_REQUEST, NLM_F_DUMP = 0x1, 0x300
TCP_LISTEN = 10
HEADER = struct.Struct("=IHHII")

_libc = ctypes.CDLL(None, use_errno=True)


def listens(pid: int | str, port: int) -> bool:
    """True if an IPv4 socket listens on the port in the network namespace of the process. False if that has ended."""
    try:
        netlink = _netlink_socket(pid)
    except (FileNotFoundError, ProcessLookupError, PermissionError):
        # Linux reports EACCES for a process that ends during the call.
        return False
    # struct inet_diag_req_v2. The kernel compares the source port, which is the first field of the socket's ID.
    request = struct.pack("=BBxxI", socket.AF_INET, socket.IPPROTO_TCP, 1 << TCP_LISTEN) + struct.pack("!H46x", port)
    header = HEADER.pack(HEADER.size + len(request), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP, 0, 0)
    # An open socket would keep the namespace of a powered-off host alive.
    with netlink:
        netlink.send(header + request)
        answer = netlink.recv(8192)
    if HEADER.unpack_from(answer)[1] == SOCK_DIAG_BY_FAMILY:
        return True
    if error := -struct.unpack_from("=i", answer, HEADER.size)[0]:
        raise OSError(error, f"The kernel does not list its TCP sockets ({os.strerror(error)}). Load tcp_diag.")
    return False


def _netlink_socket(pid: int | str) -> socket.socket:
    """A socket belongs to the namespace that its thread was in when it was created."""
    with Path("/proc/thread-self/ns/net").open("rb", 0) as own, Path(f"/proc/{pid}/ns/net").open("rb", 0) as target:
        _enter(target.fileno())
        try:
            return socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_SOCK_DIAG)
        finally:
            _enter(own.fileno())


def _enter(namespace: int) -> None:
    if _libc.setns(namespace, CLONE_NEWNET) != 0:
        raise RuntimeError(f"Cannot enter a network namespace: {os.strerror(ctypes.get_errno())}.")
