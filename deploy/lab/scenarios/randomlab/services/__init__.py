"""The services that a cluster keeps running: how to prepare each, and how to use and watch it from outside."""

import socket
from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import suppress

PASSWORD = "for-the-lab"
TIMEOUT_S = 2

# An IP address and a port, or the path of a Unix socket.
Address = tuple[str, int] | str


class Connection:
    """A client's connection, which is opened at its first use. Every failure is an OSError, and closes it."""

    def __init__(self, address: Address, timeout_s: float, log_in: Callable[["Connection"], object]) -> None:
        self.address, self.timeout_s, self.log_in = address, timeout_s, log_in
        self.socket: socket.socket | None = None

    def __enter__(self) -> "Connection":
        if self.socket is None:
            self.socket = socket.socket(socket.AF_UNIX if isinstance(self.address, str) else socket.AF_INET)
            self.socket.settimeout(self.timeout_s)
            self.input = self.socket.makefile("rb")
            try:
                self.socket.connect(self.address)
                self.log_in(self)
            except OSError:
                self.close()
                raise
        return self

    def __exit__(self, error: object, *_: object) -> None:
        if error:
            self.close()

    def send(self, data: bytes) -> None:
        assert self.socket is not None
        self.socket.sendall(data)

    def read(self, count: int) -> bytes:
        data = self.input.read(count)
        if len(data) < count:
            raise OSError("the server has closed the connection")
        return data

    def close(self) -> None:
        if self.socket is not None:
            self.input.close()
            self.socket.close()
            self.socket = None


class Service(ABC):
    is_database = False
    # Whether a restart of a replica can lose what it has acknowledged.
    replicas_forget = False
    # The arguments of 'ha init', and the secret that its file uses.
    recipe: str
    secret = ""
    port: int
    # A path on the host, for asking a server that does not have the virtual IP.
    unix_socket = ""
    # Shell commands that print the pid of the server's main process, and its recent log.
    pid_command: str
    log_command = "true"

    @abstractmethod
    def preparation(self, is_first: bool) -> str:
        """Returns the script with the manual's steps for one host. The first host gets the data."""

    @abstractmethod
    def log_in(self, connection: Connection) -> None: ...

    @abstractmethod
    def request(self, connection: Connection, row: int) -> bool:
        """Raises OSError unless the request is served. Returns whether a database has promised to keep the row."""

    @abstractmethod
    def is_active(self, root: str, local: Connection) -> bool:
        """Returns whether the host with this root directory runs the service, or a primary that accepts writes."""

    def runs(self, root: str, local: Connection) -> bool:
        with suppress(OSError):
            return self.is_active(root, local)
        return False


class Database(Service):
    is_database = True

    @abstractmethod
    def rows(self, connection: Connection) -> list[int]: ...
