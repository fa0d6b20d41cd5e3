"""PostgreSQL, and the part of its protocol that a trusted user needs."""

import struct

from hosts.pghosts import CREATE_ROLES, LISTEN

from scenarios.randomlab.services import Connection, Database

# The shell finds the version that the hosts have.
DATA, CONFIG = "/var/lib/postgresql/*/main", "/etc/postgresql/*/main"
SETTINGS = f"""{LISTEN}
printf '%s\\n' 'max_slot_wal_keep_size = 1GB' 'logging_collector = on' >> {CONFIG}/postgresql.conf
sed -i '1i local all app trust\\nhost all app 10.88.0.0/24 trust' {CONFIG}/pg_hba.conf
"""
CREATE_TABLE = """pg_ctlcluster "$(ls /etc/postgresql)" main start
psql -qU app postgres -c 'create table writes (id int)'
pg_ctlcluster "$(ls /etc/postgresql)" main stop
"""


class Postgres(Database):
    recipe, secret, port, unix_socket = "postgresql", "replicator", 5432, "/run/postgresql/.s.PGSQL.5432"
    pid_command = f"head -n 1 {DATA}/postmaster.pid"
    log_command = f"tail -n 60 {DATA}/log/*"

    def preparation(self, is_first: bool) -> str:
        return SETTINGS + (CREATE_ROLES + CREATE_TABLE if is_first else f"find {DATA} -mindepth 1 -delete")

    def log_in(self, connection: Connection) -> None:
        _exchange(connection, b"", b"\0\3\0\0user\0app\0database\0postgres\0\0")

    def request(self, connection: Connection, row: int) -> bool:
        _query(connection, f"insert into writes values ({row})")
        return True

    def is_active(self, root: str, local: Connection) -> bool:
        return _query(local, "show transaction_read_only") == [b"off"]

    def rows(self, connection: Connection) -> list[int]:
        return [int(row) for row in _query(connection, "select id from writes")]


def _query(connection: Connection, text: str) -> list[bytes]:
    with connection:
        return _exchange(connection, b"Q", text.encode() + b"\0")


def _exchange(connection: Connection, kind: bytes, body: bytes) -> list[bytes]:
    """Returns the only column of each row. A warning is a failure, because that is how a canceled commit ends."""
    connection.send(kind + struct.pack("!I", len(body) + 4) + body)
    rows: list[bytes] = []
    while True:
        kind, length = struct.unpack("!cI", connection.read(5))
        body = connection.read(length - 4)
        if kind in (b"E", b"N"):
            raise OSError(body.partition(b"\0M")[2].partition(b"\0")[0].decode(errors="replace"))
        if kind == b"Z":
            return rows
        if kind == b"D":
            rows.append(body[6:])
