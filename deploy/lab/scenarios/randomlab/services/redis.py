"""Redis or Valkey, whichever the hosts have, and the part of its protocol that the client needs."""

from scenarios.randomlab.services import PASSWORD, Connection, Database

# A link to the data directory of either.
DATA = "/var/lib/store"
SOCKET = f"{DATA}/socket"
# Without 'appendfsync always', a power failure on all hosts may lose a second of writes (docs/redis.md).
SETTINGS = f"""set -e
name=$(ls /etc | grep -xE 'redis|valkey')
ln -s $name {DATA}
cat >> /etc/$name/$name.conf <<END
bind * -::*
requirepass {PASSWORD}
appendonly yes
appendfsync always
unixsocket /var/lib/$name/socket
END
"""


class Redis(Database):
    recipe, secret, port, unix_socket = "redis", "redis", 6379, SOCKET
    replicas_forget = True
    pid_command = "pgrep -ox redis-server || pgrep -ox valkey-server"
    log_command = "tail -n 60 /var/log/{redis,valkey}/*"

    def preparation(self, is_first: bool) -> str:
        return SETTINGS

    def log_in(self, connection: Connection) -> None:
        _command(connection, f"AUTH {PASSWORD}")

    def request(self, connection: Connection, row: int) -> bool:
        _command(connection, f"RPUSH writes {row}")
        if _command(connection, "WAIT 1 1500") == [b"0"]:
            raise OSError("no replica has confirmed the write")
        return True

    def is_active(self, root: str, local: Connection) -> bool:
        return _command(local, "ROLE")[0] == b"master"

    def rows(self, connection: Connection) -> list[int]:
        return [int(row) for row in _command(connection, "LRANGE writes 0 -1")]


class RedisPair(Redis):
    """On two servers, the primary goes on without its replica. A write is then served, but may be lost."""

    def request(self, connection: Connection, row: int) -> bool:
        _command(connection, f"RPUSH writes {row}")
        return _command(connection, "WAIT 1 500") != [b"0"]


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
