"""MariaDB or MySQL under ours, on three hosts of the lab. Used by mariadb."""
import os
import re
import subprocess

from labs import LabError, wait
from drivers.pgstacks import Ours, Servers, two_devices
from stacks import need

SERVER = "/usr/sbin/mariadbd"
# The hosts share /tmp, and a starting server would delete the temporary tables of the others.
OWN_TMPDIR = "tmpdir = /dev/shm"
DATA = "/var/lib/mysql"
CONFIG = "/run/ha-lab/mariadb.cnf"
MYSQL = os.environ.get("HA_LAB_MYSQL", "")


class MariadbServers(Servers):
    """The servers of a lab, as processes and at their sockets."""
    acknowledging = "rpl_semi_sync_slave_enabled"

    def make(self, *settings):
        """Data on the first host, as its package makes it; the others have none, and are copied."""
        self.lab.write("mariadb.cnf", "\n".join(["[mariadbd]", "bind-address = *", "skip-name-resolve", "innodb_buffer_pool_size = 64M",
            "innodb_log_file_size = 32M", OWN_TMPDIR, *settings]) + "\n")
        for host in self.hosts:
            self.lab.on(host, "chown", "mysql:", DATA)
        self.lab.on(self.hosts[0], "mariadb-install-db", f"--defaults-file={CONFIG}", "--user=mysql", f"--datadir={DATA}",
                    "--auth-root-authentication-method=socket", "--skip-test-db")

    def ask(self, host, text, limit=20):
        """Asks a server at its socket, from outside of its host, as root."""
        asked = subprocess.run(
            ["mariadb", "--no-defaults", "-N", "-B", "-S", f"/proc/{self.lab.init(host)}/root/run/mysqld/mysqld.sock", "--connect-timeout=3",
             "-e", text], capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL, timeout=limit)
        if asked.returncode:
            raise LabError(f"{host}: {asked.stderr.strip()}")
        return asked.stdout.strip()

    def accepts(self, host, is_sure=False):
        try:
            return bool(set(self.postmaster(host)) - self.killed) and self.ask(host, "select @@global.read_only") == "0"
        except (LabError, OSError, subprocess.TimeoutExpired):
            return False

    def postmaster(self, host):
        return [number for number, _, line in self.lab.processes(host) if re.match(r"(\S*/)?(mariadbd|mysqld) .*/ha\.pid", line)]

    def primary(self, standbys):
        """The one host that accepts writes, once so many replicas acknowledge; None before."""
        said = {}
        for host in self.hosts:
            try:
                # No "show status": that stands still while a commit waits for a replica.
                said[host] = self.ask(host, f"select @@global.read_only, @@global.{self.acknowledging}, (select count(*) from "
                                            "information_schema.processlist where command like 'Binlog Dump%')").split() if self.lab.init(host) else []
            except (LabError, subprocess.TimeoutExpired):
                return None
        found = [host for host, words in said.items() if words[:1] == ["0"]]
        ready = [host for host, words in said.items() if words[:2] == ["1", "1"]]
        return found[0] if len(found) == 1 and len(ready) == standbys and said[found[0]][2] == str(standbys) else None

    def forget_log(self, primary):
        """What all have is of no use any more, and would fill the lab's small disks."""
        for host in self.hosts:
            # A server whose disk was full looks for room once a minute.
            self.ask(host, "flush local binary logs; purge binary logs before now()", limit=90)


class MysqlServers(MariadbServers):
    """The same of MySQL, with the account, folder and client of MariaDB's package."""
    acknowledging = "rpl_semi_sync_replica_enabled"

    def make(self, *settings):
        self.lab.write("mariadb.cnf", "\n".join(["[mysqld]", "bind-address = *", "skip-name-resolve", "innodb_buffer_pool_size = 64M",
            "loose-innodb_redo_log_capacity = 32M", "loose-mysqlx = 0", "performance_schema = 0",
            OWN_TMPDIR, *settings]) + "\n")
        for host in self.hosts:
            self.lab.on(host, "chown", "mysql:", DATA)
        self.lab.on(self.hosts[0], MYSQL, f"--defaults-file={CONFIG}", "--user=mysql", f"--datadir={DATA}", "--initialize-insecure")

    def forget_log(self, primary):
        """A replica whose disk was full looks well for the minute in which it receives nothing."""
        written = self.ask(primary, "select @@global.gtid_executed")
        for host in self.hosts:
            if self.ask(host, f"select wait_for_executed_gtid_set('{written}', 90)", limit=100) != "0":
                raise LabError(f"{host} does not get what {primary} has")
        super().forget_log(primary)


class OursMariadb(Ours):
    """Ours, with ha:mariadb."""
    place, words = "mysql", ("--kind", "mariadb", "--user", "app")
    example, shell, extra = "mariadb.conf", "mariadb", "test.extra"
    fencing = two_devices("db")

    def __init__(self, lab):
        super().__init__(lab)
        self.servers = (MysqlServers if MYSQL else MariadbServers)(lab, list(self.hosts))

    def make(self):
        super().make()
        self.user()

    def prepare(self):
        """Data on the first host; gives the cluster's file."""
        self.servers.make()
        other = f', binary = "{MYSQL}"' if MYSQL else ""
        return self.from_example("db", "10.0.0.3", ('replication_password = "secret://replicator"', f"replication_password = lab, config = {CONFIG}{other}"))

    def user(self):
        """Whom the clients come as; a commit waits until a replica has it."""
        first = wait("a primary and two replicas", self.primary, limit=90)
        self.servers.ask(first, "create user if not exists app@'%'; grant all on test.* to app@'%'; create database if not exists test")

    def ready(self, host):
        return True

    def write_alone(self, host):
        """Rows on a primary that is cut off: they wait for a replica, and nobody is told of them."""
        try:
            self.servers.ask(host, "/*M! set statement max_statement_time = 2 for */ insert into test.extra values (1), (2), (3)", limit=3)
        except (LabError, subprocess.TimeoutExpired):
            pass


def missing():
    """What is not installed here, as something to do; empty for nothing."""
    if lacking := need("ha"):
        return lacking
    if MYSQL and not os.access(MYSQL, os.X_OK):
        return f"HA_LAB_MYSQL is {MYSQL}, which is no program: name a mysqld"
    return "" if all(map(os.path.exists, (SERVER, "/usr/bin/mariadb-backup"))) else \
        "MariaDB is not installed: deploy/need mariadb-server mariadb-backup"
