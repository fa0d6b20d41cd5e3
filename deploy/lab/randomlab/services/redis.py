"""Redis, and the part of its protocol that the client needs."""

from randomlab.services import PASSWORD, Connection, Database

SOCKET = "/var/lib/redis/socket"
# Without 'appendfsync always', a power failure on all hosts may lose a second of writes (docs/redis.md).
SETTINGS = f"""cat >> /etc/redis/redis.conf <<END
bind * -::*
requirepass {PASSWORD}
appendonly yes
appendfsync always
unixsocket {SOCKET}
END
"""


class Redis(Database):
    recipe, secret, port, unix_socket = "redis", "redis", 6379, SOCKET
    pid_command = "pgrep -ox redis-server"
    log_command = "tail -n 60 /var/log/redis/*"

    def preparation(self, is_first: bool) -> str:
        return SETTINGS

    def log_in(self, connection: Connection) -> None:
        _command(connection, f"AUTH {PASSWORD}")

    def request(self, connection: Connection, row: int) -> None:
        _command(connection, f"RPUSH writes {row}")
        if _command(connection, "WAIT 1 1500") == [b"0"]:
            raise OSError("no replica has confirmed the write")

    def is_active(self, root: str, local: Connection) -> bool:
        return _command(local, "ROLE")[0] == b"master"

    def rows(self, connection: Connection) -> list[int]:
        return [int(row) for row in _command(connection, "LRANGE writes 0 -1")]


def _command(connection: Connection, text: str) -> list[bytes]:
    with connection:
        connection.send(f"{text}\r\n".encode())
        return _reply(connection)


def _reply(connection: Connection) -> list[bytes]:
    """Returns the values of a reply, without the nesting of its arrays."""
    kind, line = connection.read(1), connection.input.readline()
    if kind == b"-" or not line.endswith(b"\r\n"):
        raise OSError(line.strip().decode(errors="replace"))
    if kind == b"*":
        return [value for _ in range(int(line)) for value in _reply(connection)]
    return [connection.read(int(line) + 2)[:-2] if kind == b"$" else line.strip()]
