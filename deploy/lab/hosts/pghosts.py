"""PostgreSQL under ha on three Debian hosts, with clients that write and an observer outside the cluster. Used by
tiebreak, bucket, patchday, portable, balance and restarts."""

import json
import os
import subprocess
import threading
from pathlib import Path
from typing import Any

from labs import LabError, read, wait

from hosts.debianhosts import LIMIT_S, STORE, VIRTUAL_IP, DebianHosts
from hosts.system import run

HOSTS = ("d1", "d2", "d3")
DATA = "/var/lib/postgresql/15/main"
# The value of the field "state" in pg_control on a primary, and the field's offset.
IN_PRODUCTION, STATE_OFFSET = 6, 16
LOAD_STARTS = 5

CREATE_ROLES = """set -e
pg_ctlcluster "$(ls /etc/postgresql)" main start
cd /; runuser -u postgres -- psql -q -v ON_ERROR_STOP=1 <<'END'
create role replicator login replication password 'for-the-lab';
create role app login password 'for-the-lab';
grant create on schema public to app;
grant execute on function pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text),
  pg_read_binary_file(text, bigint, bigint, boolean) to replicator;
END
pg_ctlcluster "$(ls /etc/postgresql)" main stop
"""
LISTEN = """echo "listen_addresses = '*'" >> /etc/postgresql/*/main/postgresql.conf
printf 'host %s all 10.88.0.0/24 scram-sha-256\\n' all replication >> /etc/postgresql/*/main/pg_hba.conf
"""


class Hosts(DebianHosts):
    """The hosts d1 to d3 of deploy/lab/debian. The database runs on `servers`, and any other member is a witness."""

    def __init__(self, name: str, servers: tuple[str, ...], size: int = len(HOSTS)) -> None:
        super().__init__(name, size)
        self.servers, self.client_program = servers, STORE / name / "client/usr/lib/ha/ha"
        # The manual's root file system has PostgreSQL.
        os.environ.setdefault("HA_DEBIAN_ROOT", str(next(STORE.glob("bookworm-postgresql-15_*_nftables"), "")))
        if not os.environ["HA_DEBIAN_ROOT"]:
            raise LabError("The hosts have no root file system yet. Run 'deploy/lab/manual root'.")

    def install(self) -> None:
        self.boot()
        for host in self.hosts:
            self.shell(host, "systemctl disable -q --now postgresql mariadb.socket mariadb redis-server nginx haproxy")
            self.shell(host, "systemctl disable -q --now keepalived pacemaker corosync ssh; rm -rf /etc/corosync")
            self.debian("install", host)
        run("dpkg-deb", "-x", f"/proc/{self.init('d1')}/root/root/ha.deb", STORE / self.prefix / "client")

    def form_cluster(self, lost_after: str) -> None:
        self.form([host for host in self.hosts if host not in self.servers], lost_after)

    def start_database(self, fence: str, settings: str = "") -> None:
        self.shell("d1", CREATE_ROLES)
        for host in self.servers:
            self.shell(host, LISTEN if host == "d1" else f"{LISTEN}mkdir aside; mv {DATA}/* aside")
        self.shell("d1", "ha secret set replicator", "for-the-lab\n")
        self.shell("d1", f"ha init postgresql --address {VIRTUAL_IP} --fence {fence}")
        self.shell("d1", "cat >> /etc/ha/cluster.conf; ha apply --no-wait", settings)

    def has_address(self, host: str) -> bool:
        return self.has(host, "address")

    def is_primary(self, host: str) -> bool:
        pid = self.init(host)
        try:
            state = Path(f"/proc/{pid}/root{DATA}/global/pg_control").read_bytes()[STATE_OFFSET]
        except (OSError, IndexError):
            return False
        # A crashed primary that starts as a standby has its old state for a moment.
        is_standby = Path(f"/proc/{pid}/root{DATA}/standby.signal").exists()
        return state == IN_PRODUCTION and not is_standby and ".s.PGSQL." in read(f"/proc/{pid}/net/unix")

    def sql(self, text: str) -> str | None:
        """Runs a statement through the virtual IP; None if it fails or blocks."""
        target = f"host={VIRTUAL_IP} user=app password=for-the-lab dbname=postgres connect_timeout=2"
        try:
            return run(*self.client, "timeout", "3", "psql", "-XAtqc", text, target).strip()
        except LabError:
            return None

    def accepts_writes(self) -> bool:
        return self.sql("create table if not exists probe (); insert into probe default values") is not None

    def settled_primary(self) -> str:
        """Waits until the cluster is HEALTHY and every standby may be promoted, and returns the primary."""

        def primary() -> str:
            if not self.is_healthy():
                return ""
            found = [host for host in self.servers if self.is_primary(host) and self.has_address(host)]
            names = self.sql("show synchronous_standby_names") or ""
            return found[0] if found and all(host in names for host in self.servers if host != found[0]) else ""

        return wait("a HEALTHY cluster with all standbys", primary, every=0.5, limit=LIMIT_S)


class Observer(threading.Thread):
    """Records every moment at which two hosts have the virtual IP, or two run a primary."""

    def __init__(self, hosts: Hosts) -> None:
        super().__init__(daemon=True)
        self.hosts, self.is_over = hosts, threading.Event()
        self.findings: set[str] = set()

    def run(self) -> None:
        while not self.is_over.wait(0.05):
            for what, has in (("the virtual IP", self.hosts.has_address), ("a primary", self.hosts.is_primary)):
                found = [host for host in self.hosts.servers if has(host)]
                # The first host is read again, so that a move between two reads is not counted.
                if len(found) > 1 and has(found[0]):
                    self.findings.add(f"{' and '.join(found)} had {what} at the same time")

    def conclude(self, fault: str, before: str, after: str, resets: int, seen: dict[str, Any]) -> float:
        """Prints the line about a fault, and fails if there is a finding. Returns the writers' gap in seconds."""
        gap = float(seen["longestGapMs"]) / 1000
        writes = f"acknowledged {seen['acknowledged']}, lost {seen['lost']}"
        print(f"{fault:20} primary {before} → {after}, gap {gap:4.1f} s, resets {resets}, {writes}", flush=True)
        if self.findings:
            raise LabError("; ".join(self.findings))
        return gap


class Load:
    """`ha test failover` on the client. It writes until `end`, and then verifies every acknowledged row."""

    def __init__(self, hosts: Hosts) -> None:
        begun, gate = (STORE / hosts.prefix / name for name in ("load.begun", "load.end"))
        begun.unlink(missing_ok=True)
        gate.unlink(missing_ok=True)
        os.mkfifo(gate)
        self.gate = os.open(gate, os.O_RDWR)
        options = "--user app --for 20m --json --quiet --writers 2 --readers 1 --pause 50ms --attempt 5s"
        trigger = ("--run-after", "1s", "--then", "500ms", "--run", f": > {begun}; read -r _ < {gate}")
        # The command gives up on a server that does not answer within seconds, which a busy machine can cause.
        for _ in range(LOAD_STARTS):
            self.process = subprocess.Popen(
                [*hosts.client, str(hosts.client_program), "test", "failover", VIRTUAL_IP, *options.split(), *trigger],
                env={**os.environ, "PGPASSWORD": "for-the-lab"},
                stdout=subprocess.PIPE,
                text=True,
            )
            wait("the first writes", lambda: begun.exists() or self.process.poll() is not None)
            if begun.exists():
                return
        raise LabError(f"the clients cannot begin: {self.process.communicate()[0]}")

    def __enter__(self) -> "Load":
        return self

    def __exit__(self, *_: object) -> None:
        os.write(self.gate, b"\n")
        self.process.kill()
        self.process.wait()
        os.close(self.gate)

    def end(self) -> dict[str, Any]:
        os.write(self.gate, b"\n")
        seen = dict(json.loads(self.process.communicate(timeout=LIMIT_S)[0]))
        if not seen.get("good") or not seen["acknowledged"]:
            raise LabError(f"the clients report a problem: {seen}")
        return seen
