"""MariaDB, and the part of its protocol that a user without a password needs."""

import struct

from scenarios.randomlab.services import Connection, Database

SETTINGS = "sed -i 's/^bind-address.*/bind-address = */' /etc/mysql/mariadb.conf.d/50-server.cnf\n"
CREATE_TABLE = """set -e
systemctl start mariadb
mariadb -e 'create database test; create table test.writes (id int); create user app; grant all on test.* to app'
systemctl stop mariadb
"""
# CLIENT_PROTOCOL_41, CLIENT_SECURE_CONNECTION, and the collation utf8_general_ci.
CAPABILITIES, COLLATION = 0x200 | 0x8000, 33
OK, END, ERROR, QUERY = b"\0", b"\xfe", b"\xff", b"\3"


class Mariadb(Database):
    recipe, secret, port, unix_socket = "mariadb", "replicator", 3306, "/run/mysqld/mysqld.sock"
    replicas_forget = True
    pid_command = "pgrep -ox mariadbd"
    log_command = "tail -n 60 /var/lib/mysql/*.err /var/lib/mysql/ha*.log"

    def preparation(self, is_first: bool) -> str:
        return SETTINGS + (CREATE_TABLE if is_first else "")

    def log_in(self, connection: Connection) -> None:
        _receive(connection)
        _send(connection, 1, struct.pack("<IIB23x", CAPABILITIES, 1 << 24, COLLATION) + b"app\0\0")
        if not _receive(connection).startswith(OK):
            raise OSError("the server asks for a password")

    def request(self, connection: Connection, row: int) -> bool:
        _query(connection, f"insert into test.writes values ({row})")
        return True

    def is_active(self, root: str, local: Connection) -> bool:
        return _query(local, "select @@global.read_only") in ([b"0"], [b"OFF"])

    def rows(self, connection: Connection) -> list[int]:
        return [int(row) for row in _query(connection, "select id from test.writes")]


def _query(connection: Connection, text: str) -> list[bytes]:
    """Returns the only column of each row, which must be shorter than 251 bytes."""
    with connection:
        _send(connection, 0, QUERY + text.encode())
        if _receive(connection).startswith(OK):
            return []
        # The description of the column comes first.
        _until_end(connection)
        return [row[1:] for row in _until_end(connection)]


def _until_end(connection: Connection) -> list[bytes]:
    packets = []
    while not (packet := _receive(connection)).startswith(END):
        packets.append(packet)
    return packets


def _send(connection: Connection, sequence: int, body: bytes) -> None:
    connection.send(struct.pack("<I", len(body) | sequence << 24) + body)


def _receive(connection: Connection) -> bytes:
    packet = connection.read(int.from_bytes(connection.read(4)[:3], "little"))
    if packet.startswith(ERROR):
        raise OSError(packet[3:].decode(errors="replace"))
    return packet
