"""PostgreSQL under ha on three Debian hosts, with clients that write and an observer outside the cluster. Used by
tiebreak, bucket, patchday, convert and restarts."""

import json
import os
import re
import subprocess
import threading
from pathlib import Path
from typing import Any

from labs import LabError, read, wait

HERE = Path(__file__).resolve().parents[1]
STORE = Path(os.environ.get("HA_LAB_ROOT", "/tmp"), "ha-debian")
HOSTS = ("d1", "d2", "d3")
CLIENT, ADDRESS = "10.88.0.1", "10.88.0.100"
DATA = "/var/lib/postgresql/15/main"
# The value of the field "state" in pg_control on a primary, and the field's offset.
IN_PRODUCTION, STATE_OFFSET = 6, 16
LIMIT_S = 180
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


def run(*words: str | Path, given: str = "") -> str:
    result = subprocess.run(words, input=given, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise LabError(f"{' '.join(map(str, words))}: {result.stdout}{result.stderr}")
    return result.stdout


class Hosts:
    """The hosts d1 to d3 of deploy/lab/debian. The database runs on `servers`, and any other member is a witness."""

    def __init__(self, name: str, servers: tuple[str, ...], members: tuple[str, ...] = HOSTS) -> None:
        self.name, self.servers, self.members = name, servers, members
        self.debian = (str(HERE / "debian"), "--name", name)
        self.client = ("ip", "netns", "exec", f"{name}-debian")
        self.program = STORE / name / "client/usr/lib/ha/ha"
        # The manual's root file system has PostgreSQL.
        os.environ.setdefault("HA_DEBIAN_ROOT", str(next(STORE.glob("bookworm-postgresql-15_*_nftables"), "")))
        if not os.environ["HA_DEBIAN_ROOT"]:
            raise LabError("The hosts have no root file system yet. Run 'deploy/lab/manual root'.")

    def command(self, word: str, host: str) -> None:
        run(*self.debian, word, host[1])

    def on(self, host: str, script: str, given: str = "") -> str:
        return run(*self.debian, "on", host[1], "bash", "-c", script, given=given)

    def init(self, host: str) -> int:
        """The pid of the host's systemd on this machine; 0 while the host is off."""
        fields = read(str(STORE / self.name / host[1] / "init")).split()
        return int(fields[0]) if fields and read(f"/proc/{fields[0]}/net/dev") else 0

    def boot(self) -> None:
        self.down()
        run(*self.debian, "bare", str(len(self.members)))
        run(*self.client, "ip", "addr", "add", f"{CLIENT}/24", "dev", "hub")
        for host in self.members:
            self.on(host, "systemctl disable -q --now postgresql mariadb.socket mariadb redis-server nginx haproxy")
            self.on(host, "systemctl disable -q --now keepalived pacemaker corosync ssh; rm -rf /etc/corosync")
            self.command("install", host)
        run("dpkg-deb", "-x", f"/proc/{self.init('d1')}/root/root/ha.deb", STORE / self.name / "client")

    def form(self, lost_after: str) -> None:
        made = self.on("d1", "ha cluster make " + " ".join(f"{host}={CLIENT}{host[1]}" for host in self.servers))
        self.on("d1", f"printf 'revision = 2\\nlost-after = {lost_after}\\n' >> /etc/ha/nodes.conf")
        self.on("d1", "systemctl restart ha")
        wait("the cluster port of d1", lambda: self.on("d1", "ss -Hltn sport = 5490"))
        for host, token in zip(self.servers[1:], re.findall(r"ha cluster join (\S+)", made), strict=True):
            self.on(host, f"ha cluster join {token}")
        self.wait_online(self.servers)
        for host in sorted(set(self.members) - set(self.servers)):
            added = self.on("d1", f"ha node add {host}={CLIENT}{host[1]} --witness")
            self.on(host, re.findall(r"ha cluster join \S+", added)[0])
        self.wait_online(self.members)

    def wait_online(self, hosts: tuple[str, ...]) -> None:
        def are_online() -> bool:
            return all(self.status(host).get("nodesOnline") == len(hosts) for host in hosts)

        wait(f"{', '.join(hosts)} online", are_online, every=0.5, limit=LIMIT_S)

    def start_database(self, fence: str, settings: str = "") -> None:
        self.on("d1", CREATE_ROLES)
        for host in self.servers:
            self.on(host, LISTEN if host == "d1" else f"{LISTEN}mkdir aside; mv {DATA}/* aside")
        self.on("d1", "ha secret set replicator", "for-the-lab\n")
        self.on("d1", f"ha init postgresql --address {ADDRESS} --fence {fence}")
        self.on("d1", "cat >> /etc/ha/cluster.conf; ha apply --no-wait", settings)

    def status(self, host: str) -> dict[str, Any]:
        """Empty if the daemon does not answer. It starts no ha command, which would load the hosts."""
        socket = f"/proc/{self.init(host)}/root/run/ha/api.sock"
        try:
            return dict(json.loads(run("curl", "-sfm", "5", "--unix-socket", socket, "http://ha/v1/status")))
        except LabError:
            return {}

    def has_address(self, host: str) -> bool:
        return f"|-- {ADDRESS}\n" in read(f"/proc/{self.init(host)}/net/fib_trie")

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
        target = f"host={ADDRESS} user=app password=for-the-lab dbname=postgres connect_timeout=2"
        try:
            return run(*self.client, "timeout", "3", "psql", "-XAtqc", text, target).strip()
        except LabError:
            return None

    def accepts_writes(self) -> bool:
        return self.sql("create table if not exists probe (); insert into probe default values") is not None

    def settled_primary(self) -> str:
        """Waits until the cluster is HEALTHY and every standby may be promoted, and returns the primary."""

        def primary() -> str:
            statuses = [self.status(host) for host in self.members]
            if any(status.get("state") != "HEALTHY" or status["transition"] != "settled" for status in statuses):
                return ""
            found = [host for host in self.servers if self.is_primary(host) and self.has_address(host)]
            names = self.sql("show synchronous_standby_names") or ""
            return found[0] if found and all(host in names for host in self.servers if host != found[0]) else ""

        return wait("a HEALTHY cluster with all standbys", primary, every=0.5, limit=LIMIT_S)

    def report(self) -> str:
        script = "ha status; ha events | tail -30; journalctl -u ha -n 40 -o short-precise; true"
        return "".join(f"--- {host}\n{self.on(host, script)}" for host in self.members if self.init(host))

    def down(self) -> None:
        run(*self.debian, "down")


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


class Load:
    """`ha test failover` on the client. It writes until `end`, and then verifies every acknowledged row."""

    def __init__(self, hosts: Hosts) -> None:
        begun, gate = (STORE / hosts.name / name for name in ("load.begun", "load.end"))
        begun.unlink(missing_ok=True)
        gate.unlink(missing_ok=True)
        os.mkfifo(gate)
        self.gate = os.open(gate, os.O_RDWR)
        options = "--user app --for 20m --json --quiet --writers 2 --readers 1 --pause 50ms --attempt 5s"
        trigger = ("--run-after", "1s", "--then", "500ms", "--run", f": > {begun}; read -r _ < {gate}")
        # The command gives up on a server that does not answer within seconds, which a busy machine can cause.
        for _ in range(LOAD_STARTS):
            self.process = subprocess.Popen(
                [*hosts.client, str(hosts.program), "test", "failover", ADDRESS, *options.split(), *trigger],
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
