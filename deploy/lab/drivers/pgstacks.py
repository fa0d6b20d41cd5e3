"""What keeps PostgreSQL alive in the lab, each in its own words: ours with its own agent, ours with the agents that
Pacemaker's users know (PAF, ocf:heartbeat:pgsql), Pacemaker with PAF, and Patroni with etcd. Used by takeover."""
import json
import os
import re
import signal
import subprocess
import time
from typing import ClassVar

from drivers.pacemaker import Pacemaker, attributes, operation, primitive
from labs import ADDRESS, ROOT, TOKEN, LabError, read, wait
from stacks import Ha, need

BIN = "/usr/lib/postgresql/15/bin"
HOME = "/var/lib/postgresql"
DATA = f"{HOME}/data"
# How its control file says that a server is a primary.
IN_PRODUCTION = 6
RETRY = "wal_retrieve_retry_interval"


class Servers:
    """The servers of a lab, as files and processes, whoever looks after them."""

    def __init__(self, lab, hosts):
        self.lab, self.hosts, self.killed = lab, hosts, set()

    def kill(self, numbers):
        """Kills first processes of servers."""
        self.killed = set(numbers)
        for number in numbers:
            os.kill(number, signal.SIGKILL)

    def as_user(self, host, *words, check=True):
        return self.lab.on(
            host, "setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--", "env", f"HOME={HOME}", *words,
            check=check)

    def own(self):
        """The folder of the data is PostgreSQL's."""
        for host in self.hosts:
            self.lab.on(host, "sh", "-c", f"chown postgres: {HOME}; mkdir -p /run/postgresql; chown postgres: /run/postgresql")

    def make(self, *settings):
        """Data on the first host, that the others may copy."""
        self.own()
        first = self.hosts[0]
        self.as_user(first, f"{BIN}/initdb", "-D", DATA, "-A", "trust", "-E", "UTF8", "--locale=C")
        lines = ["listen_addresses = '*'", "shared_buffers = 32MB", "max_wal_size = 256MB", "wal_keep_size = 64MB",
                 "wal_log_hints = on", *settings]
        self.write(first, f"{DATA}/postgresql.conf", "\n".join(lines) + "\n", more=True)
        self.write(first, f"{DATA}/pg_hba.conf", "host all all 10.77.0.0/24 trust\nhost replication all 10.77.0.0/24 trust\n", more=True)

    def write(self, host, path, text, more=False):
        """A file on a host, which is a folder of the lab's."""
        real = path.replace(HOME, os.path.join(self.lab.folder, host, "postgresql"))
        with open(real, "a" if more else "w", encoding="utf8") as file:
            file.write(text)
        self.lab.on(host, "chown", "postgres:", path)

    def follow(self, host, names, address=ADDRESS):
        """The settings of a standby that an agent of others' does not write by itself; no host replicates from itself."""
        self.write(host, f"{DATA}/ha.conf", f"primary_conninfo = 'host={address} user=postgres application_name={host} "
                   "connect_timeout=2 keepalives_idle=1 keepalives_interval=1 keepalives_count=3'\n"
                   f"recovery_target_timeline = 'latest'\nsynchronous_standby_names = '{names}'\n")

    def copy(self, host, source):
        """A fresh copy of a primary's data."""
        self.lab.on(host, "rm", "-rf", DATA)
        self.as_user(host, f"{BIN}/pg_basebackup", "-D", DATA, "-h", f"10.77.0.1{source[1:]}", "-U", "postgres", "-X", "stream",
                     "-c", "fast", "--no-password")
        self.as_user(host, "touch", f"{DATA}/standby.signal")

    def by_hand(self, host, *words):
        self.as_user(host, f"{BIN}/pg_ctl", "-D", DATA, "-s", "-w", "-l", f"{HOME}/hand.log", *words)

    def ask(self, host, text):
        """Asks a server at its socket, from outside of its host: a look costs the hosts next to nothing."""
        asked = subprocess.run(
            [f"{BIN}/psql", "-X", "-U", "postgres", "-h", f"/proc/{self.lab.init(host)}/root/run/postgresql", "-Atc", text, "postgres"],
            capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL, env={"PGCONNECT_TIMEOUT": "3", "LC_ALL": "C"})
        if asked.returncode:
            raise LabError(f"{host}: {asked.stderr.strip()}")
        return asked.stdout.strip()

    def forget_log(self, primary):
        """Each takeover begins a segment of 16 MiB, and none goes before a checkpoint in a later one: many in a row would fill
        the lab's small disks."""
        self.ask(primary, "select pg_switch_wal()")
        for host in sorted(self.hosts, key=lambda host: host != primary):
            self.ask(host, "checkpoint")

    def accepts(self, host, is_sure=False):
        """It takes writes. A server begins a process for whoever asks, and its clients wait with it: so its files are asked,
        and itself only where they may be those of a server that was killed and is there again."""
        try:
            if ".s.PGSQL." not in read(f"/proc/{self.lab.init(host)}/net/unix"):
                return False
            with open(os.path.join(self.lab.folder, host, f"postgresql{DATA.removeprefix(HOME)}/global/pg_control"), "rb") as file:
                if file.read(20)[16] != IN_PRODUCTION:
                    return False
            return is_sure or (bool(set(self.postmaster(host)) - self.killed) and self.ask(host, "select pg_is_in_recovery()") == "f")
        except (LabError, OSError):
            return False

    def postmaster(self, host):
        return [number for number, _, line in self.lab.processes(host) if re.match(r"(\S*/)?postgres (?!-C)", line)]

    def primary(self, standbys):
        """The one host that accepts writes, once so many standbys stream from it; None before."""
        found = []
        for host in self.hosts:
            if self.lab.init(host):
                try:
                    found.append((host, self.ask(host, "select pg_is_in_recovery()::text || ' ' || (select count(*) from "
                                                       "pg_stat_replication where state = 'streaming')")))
                except LabError:
                    return None
        first = [host for host, said in found if said == f"false {standbys}"]
        return first[0] if len(found) == len(self.hosts) and len(first) == 1 and \
            sum(said.startswith("false") for _, said in found) == 1 else None


class Stack:
    """What all of them can do; clients go on for `rest` seconds after the takeover, and after what broke is back."""
    kind, hosts, token, settle = "ha", ("n1", "n2", "n3"), TOKEN, 120
    rest, by_person, synchronous = 2, False, True
    # Each run begins with new hosts.
    once = False
    # Where a host has its data, and what clients must be told of the servers.
    place, words, extra = "postgresql", (), "extra"

    def __init__(self, lab):
        self.lab = lab
        self.servers = Servers(lab, list(self.hosts))

    @property
    def where(self):
        """Where clients look for the primary."""
        return ADDRESS

    def primary(self):
        found = self.servers.primary(len(self.hosts) - 1)
        return found if found and self.lab.holders("address") == [found] else None

    def has_taken_over(self, before, in_place):
        """Somebody takes writes where clients look: another host, or the same one where that is no wonder."""
        return any((host != before or in_place) and self.lab.init(host) and (self.where != ADDRESS or self.lab.has(host, "address"))
                   and self.servers.accepts(host, is_sure=host != before) for host in self.hosts)

    def write_alone(self, host):
        """Rows on a primary that is cut off."""
        self.servers.ask(host, "set synchronous_commit = local; insert into extra select generate_series(1, 100)")

    def make(self):
        raise NotImplementedError

    def switch(self, host, standby):
        raise NotImplementedError

    def rejoin(self, host):
        """Makes a standby of a host that was primary, where its manager leaves that to a person (`by_person`)."""


def two_devices(name):
    """The fencing of an example whose nodes are NAME1 to NAME3, with a second way to switch each host off."""
    device = f"agent = fence_lab, targets = [{name}1, {name}2, {name}3]"
    return f"""fencing {{
  first {{ {device}, params {{ device = first, pcmk_reboot_timeout = 4, pcmk_reboot_retries = 1 }} }}
  power {{ {device} }}
}}
fencing-levels {{ {name}1 = [[first], [power]], {name}2 = [[first], [power]], {name}3 = [[first], [power]] }}"""


class Ours(Stack):
    """Ours, with its own agent."""
    example, shell = "postgres.conf", "psql -U postgres -h /var/run/postgresql"
    fencing = "fencing { power { agent = fence_lab, targets = [pg1, pg2, pg3] } }"

    def __init__(self, lab):
        super().__init__(lab)
        self.ha = Ha(lab)

    def from_example(self, name, network, *others):
        """The cluster file of the example, with the lab's hosts, address and power switch, and (what stands there, what shall)."""
        with open(os.path.join(ROOT, "hocon/examples", self.example), encoding="utf8") as file:
            head, rest = file.read().split("_ipmi {")
        text = f"{head}{self.fencing}\nresources {{" + rest.split("resources {", 1)[1]
        for number in "123":
            text = text.replace(f"{name}{number}", f"n{number}").replace(f"{network}{number}", f"10.77.0.1{number}")
        for before, after in (("10.0.0.200, cidr_netmask = 24", f"{ADDRESS}, cidr_netmask = 24, nic = eth0"),
                              # It breaks more often than a server should.
                              ("failure-timeout = 10m", "migration-threshold = 1000, failure-timeout = 10m"), *others):
            text = text.replace(before, after)
        return text

    def make(self):
        self.apply(self.prepare())

    def prepare(self):
        """Data on the first host; gives the cluster's file."""
        self.servers.make()
        text = self.from_example("pg", "10.0.0.2", ("/var/lib/postgresql/15/main", DATA), ("= replicator", "= postgres"))
        return "\n".join(line for line in text.splitlines() if "replication_password" not in line and " config " not in line) + "\n"

    def apply(self, text):
        self.ha.configure(self.lab.write("database.conf", text, "600"))

    def status(self):
        return next((one for one in map(self.ha.status, self.lab.living()) if one), None)

    def primary(self):
        now = self.status()
        if not now or now["transition"] != "settled" or any(node["state"] != "online" for node in now["nodes"]):
            return None
        found = super().primary()
        return found if found and self.ready(found) else None

    def ready(self, host):
        return self.servers.ask(
            host, "select count(*) from pg_stat_replication where sync_state = 'quorum'") == str(len(self.hosts) - 1)

    def wait_for_member(self, host, other):
        wait(f"{host} in the cluster", lambda: (lambda now: now and all(
            node["state"] in ("online", "drained") for node in now["nodes"]))(self.ha.status(other)), limit=90)

    def switch(self, host, standby):
        self.ha.ha(standby, "move", "db-clone", "--yes", "--no-wait", check=False)

    def show(self):
        return self.ha.show(self.lab.living()[0])


class OursWithDefaults(Ours):
    """The same with corosync's own times."""
    token = 3650


CLONE = """clones { db-clone { of = db, meta { promotable = true, promoted-max = 1, notify = true, interleave = true%s } } }
constraints {
  colocation { vip-with-primary { rsc = vip, with-rsc = db-clone, with-rsc-role = Promoted, score = INFINITY } }
  order {
    promote-then-vip { first = db-clone, first-action = promote, then = vip, then-action = start, symmetrical = false }
    demote-then-vip { first = db-clone, first-action = demote, then = vip, then-action = stop, symmetrical = false }
  }
  %s
}
"""
NODES = "nodes { " + ", ".join(f"n{number} {{ id = {number}, addresses = [10.77.0.1{number}] }}" for number in "123") + " }\n"
HEAD = ("cluster { name = pg, properties { no-quorum-policy = stop, fencing-enabled = true, confirm-removals = false } }\n" + NODES
        + "rsc-defaults { migration-threshold = 5, failure-timeout = 10m, resource-stickiness = 10 }\n"
        + "fencing { power { agent = fence_lab, targets = [n1, n2, n3] } }\n")
VIP = (f'  vip {{ agent = "ocf:heartbeat:IPaddr2", params {{ ip = {ADDRESS}, cidr_netmask = 24, nic = eth0 }}, '
       "op.monitor { interval = 10s } }\n")


class Paf:
    """What PAF asks for, whoever runs it: data everywhere, a name for each standby, a list of who may be synchronous."""
    monitors = {"Master": "1s", "Slave": "5s"}
    parameters = {"bindir": BIN, "pgdata": DATA, "pghost": "/run/postgresql"}
    timeouts = {"start": 60, "stop": 60, "promote": 30, "demote": 120, "notify": 60}
    by_person = True

    def has_taken_over(self, before, in_place):
        """A crashed primary takes writes while PAF recovers it, and is then demoted: only an idle cluster is done."""
        return super().has_taken_over(before, in_place) and self.is_idle(before)

    def data(self):
        servers, names = self.servers, "ANY 1 (n1,n2,n3)" if self.synchronous else ""
        servers.make("include_if_exists = 'ha.conf'", f"{RETRY} = 200ms")
        servers.follow("n1", names)
        # Nobody acknowledges yet, so nobody is waited for.
        servers.by_hand("n1", "start", "-o", "-c synchronous_standby_names=''")
        for host in servers.hosts[1:]:
            servers.copy(host, "n1")
            servers.follow(host, names)
        servers.by_hand("n1", "stop", "-m", "fast")
        servers.as_user("n1", "touch", f"{DATA}/standby.signal")

    def wait_for_person(self):
        """PAF cannot stop a primary that crashed, so that its host would be fenced for ever: its documentation leaves
        the cluster off at boot, until a person has seen to the data."""
        for host in self.servers.hosts:
            self.lab.write(f"{host}/no-cluster", "")

    def is_off(self, host):
        """Nobody has begun the cluster on a host."""
        return not self.lab.init(host) or not self.lab.pids(host, "corosync", "-f")

    def boot(self, host):
        """A person takes a fresh copy, and begins the cluster."""
        self.lab.run("power", host[1:], "on")
        self.fresh(host)
        flag = os.path.join(self.lab.folder, host, "no-cluster")
        os.unlink(flag)
        self.lab.restart(host)
        wait(f"the cluster on {host}", lambda: not self.is_off(host))
        self.servers.own()
        open(flag, "w", encoding="utf8").close()

    def fresh(self, host):
        """PAF leaves an old primary to a person: he takes a fresh copy."""
        source = wait("a primary", lambda: next((one for one in self.servers.hosts if one != host and self.lab.init(one)
                                                 and self.servers.accepts(one)), None), limit=60)
        self.servers.own()
        self.servers.copy(host, source)
        self.servers.follow(host, "ANY 1 (n1,n2,n3)" if self.synchronous else "")

    def is_well(self, host):
        """It is the primary again, or streams, or does so within a moment."""
        try:
            return wait(host, lambda: self.servers.accepts(host) or self.follows(host), every=0.5, limit=12)
        except LabError:
            return False

    def follows(self, host):
        """A standby streams, by its own word."""
        try:
            return self.servers.ask(host, "select pg_is_in_recovery() and exists (select from pg_stat_wal_receiver "
                                          "where status = 'streaming')") == "t"
        except LabError:
            return False


class OursWithPaf(Paf, Ours):
    """Ours, with PAF as it is."""
    settle = 180

    def make(self):
        self.data()
        params = ", ".join(f"{name} = {value}" for name, value in self.parameters.items())
        ops = "\n".join(f"      {name} {{ timeout = {seconds}s }}" for name, seconds in self.timeouts.items())
        self.apply(HEAD + f'''resources {{
  db {{
    agent = "ocf:heartbeat:pgsqlms", params {{ {params} }}
    op {{
{ops}
      monitor-p {{ name = monitor, interval = {self.monitors["Master"]}, timeout = 20s, role = Promoted }}
      monitor {{ interval = {self.monitors["Slave"]}, timeout = 20s, role = Unpromoted }}
    }}
  }}
{VIP}}}
''' + CLONE % ("", ""))
        self.wait_for_person()

    def ready(self, host):
        return True

    def is_idle(self, but):
        now = self.ha.status(next(host for host in self.lab.living() if host != but))
        return now and now["transition"] == "settled"

    def rejoin(self, host):
        if self.is_off(host):
            self.boot(host)
        if self.is_well(host):
            return
        other = next(one for one in self.lab.living() if one != host)
        self.wait_for_member(host, other)
        self.ha.ha(other, "node", "drain", host, "--wait=60s", check=False)
        self.fresh(host)
        self.ha.ha(other, "cleanup", "db", check=False)
        self.ha.ha(other, "node", "undrain", host)


class OursWithPgsql(Ours):
    """Ours, with ocf:heartbeat:pgsql as it is: a pair, and a third host for the quorum."""
    hosts, by_person, settle = ("n1", "n2"), True, 180

    def make(self):
        servers = self.servers
        servers.make(f"{RETRY} = 200ms")
        servers.by_hand("n1", "start")
        servers.copy("n2", "n1")
        servers.by_hand("n1", "stop", "-m", "fast")
        for host in self.hosts:
            servers.lab.on(host, "rm", "-f", f"{DATA}/standby.signal", f"{HOME}/tmp/PGSQL.lock")
        self.apply(HEAD + f'''resources {{
  db {{
    agent = "ocf:heartbeat:pgsql"
    params {{
      pgctl = {BIN}/pg_ctl, psql = {BIN}/psql, pgdata = {DATA}, config = {DATA}/postgresql.conf, socketdir = /run/postgresql
      rep_mode = sync, node_list = "n1 n2", master_ip = {ADDRESS}, repuser = postgres, tmpdir = {HOME}/tmp
      primary_conninfo_opt = "keepalives_idle=1 keepalives_interval=1 keepalives_count=3", restart_on_promote = false
    }}
    op {{
      start {{ timeout = 60s }}
      stop {{ timeout = 60s }}
      promote {{ timeout = 60s }}
      demote {{ timeout = 60s }}
      notify {{ timeout = 60s }}
      monitor-p {{ name = monitor, interval = 1s, timeout = 30s, role = Promoted }}
      monitor {{ interval = 2s, timeout = 30s, role = Unpromoted }}
    }}
  }}
{VIP}}}
''' + CLONE % (", clone-max = 2", "location { no-data-on-n3 { rsc = db-clone, node = n3, score = -INFINITY } }"))

    def ready(self, host):
        return self.servers.ask(host, "select count(*) from pg_stat_replication where sync_state = 'sync'") == "1"

    def rejoin(self, host):
        other = next(one for one in self.hosts if one != host)
        self.wait_for_member(host, other)
        if self.servers.primary(1):
            return
        self.ha.ha(other, "node", "drain", host, "--wait=60s", check=False)
        self.servers.own()
        self.servers.copy(host, other)
        self.lab.on(host, "rm", "-f", f"{DATA}/standby.signal", f"{HOME}/tmp/PGSQL.lock")
        self.ha.ha(other, "cleanup", "db", check=False)
        self.ha.ha(other, "node", "undrain", host)


class UnderPacemaker(Stack):
    """A database as a promotable clone, and the address beside its primary."""
    kind, settle, by_person, once = "pacemaker", 180, True, True
    agent, monitor_timeout = "", "30s"
    monitors: ClassVar = {"Master": "1s", "Slave": "2s"}
    timeouts = dict.fromkeys(("start", "stop", "promote", "demote", "notify"), 120)

    def __init__(self, lab):
        super().__init__(lab)
        self.pacemaker = Pacemaker(lab)

    def begin(self, parameters):
        """Pacemaker takes over."""
        ops = [operation(name, timeout=f"{seconds}s") for name, seconds in self.timeouts.items()]
        ops += [operation("monitor", interval, timeout=self.monitor_timeout, role=role) for role, interval in self.monitors.items()]
        meta = attributes("meta_attributes", "db-clone", {"notify": "true", "promotable": "true", "master-max": "1", "interleave": "true"})
        server = primitive("db", f"ocf:heartbeat:{self.agent}", *ops, params=parameters)
        self.pacemaker.configure(f'<clone id="db-clone">{meta}{server}</clone>{self.pacemaker.address()}')
        self.pacemaker.replace("constraints", '''<rsc_colocation id="c" rsc="vip" with-rsc="db-clone" with-rsc-role="Master" score="INFINITY"/>
<rsc_order id="o1" first="db-clone" first-action="promote" then="vip" then-action="start" symmetrical="false"/>
<rsc_order id="o2" first="db-clone" first-action="demote" then="vip" then-action="stop" symmetrical="false"/>''')

    def switch(self, host, standby):
        self.pacemaker.move(host, standby, "db-clone", "--promoted")

    def show(self):
        return self.pacemaker.show(self.lab.living()[0])


class PacemakerWithPaf(Paf, UnderPacemaker):
    """Pacemaker with PAF, as its users run it."""
    agent, monitor_timeout, once = "pgsqlms", "20s", False

    def make(self):
        self.data()
        self.begin(self.parameters)
        self.pacemaker.set("rsc_defaults", {"resource-stickiness": 10, "migration-threshold": 5})
        self.wait_for_person()

    def primary(self):
        found = super().primary()
        view = self.pacemaker.view(self.lab.living()[0]) if found else None
        return found if view is not None and self.pacemaker.has_all_nodes(view) and self.is_idle("") else None

    def is_idle(self, but):
        return self.pacemaker.is_idle(next(one for one in self.lab.living() if one != but))

    def rejoin(self, host):
        if self.is_off(host):
            self.boot(host)
        other = next(one for one in self.lab.living() if one != host)
        self.pacemaker.unmove(other, "db-clone", check=False)
        wait(f"{host} in the cluster", lambda: (lambda view: view is not None and len(
            view.findall("nodes/node[@online='true'][@pending='false']")) == 3)(self.pacemaker.view(other)), limit=90)
        if self.lab.init(host) and self.is_well(host):
            return
        self.pacemaker.drain(other, host)
        wait(f"the end of the server on {host}", lambda: not self.servers.postmaster(host), limit=90)
        self.fresh(host)
        self.pacemaker.cleanup(other, "db", check=False)
        self.pacemaker.undrain(other, host)


class PacemakerWithDefaults(PacemakerWithPaf):
    """The same with corosync's own times, and the intervals that PAF's documentation shows."""
    token = 3650
    monitors = {"Master": "15s", "Slave": "16s"}


class Patroni(Stack):
    """Patroni with etcd on each host, at its fastest: with the smallest lease that its present versions accept, no
    restart in place, and copies before acknowledgements."""
    kind, rest, settle = "none", 12, 240
    dynamic = {"ttl": 20, "loop_wait": 1, "retry_timeout": 3, "maximum_lag_on_failover": 1048576, "synchronous_mode": True,
               "primary_start_timeout": 0}

    @property
    def where(self):
        return ",".join(f"10.77.0.1{host[1:]}" for host in self.hosts)

    def make(self):
        self.servers.own()
        for host in self.hosts:
            self.servers.write(host, f"{HOME}/patroni.yml", self.configuration(host))
            self.begin_etcd(host)
        wait("etcd", lambda: "is healthy" in self.lab.on(
            "n1", "sh", "-c", "ETCDCTL_API=3 etcdctl --endpoints=10.77.0.11:2379 endpoint health 2>&1", check=False), limit=60)
        for host in self.hosts:
            self.begin_patroni(host)

    def configuration(self, host):
        address = f"10.77.0.1{host[1:]}"
        access = {"username": "postgres"}
        return json.dumps({
            "scope": "lab", "name": host, "restapi": {"listen": f"{address}:8008", "connect_address": f"{address}:8008"},
            "etcd3": {"hosts": [f"10.77.0.1{one[1:]}:2379" for one in self.hosts]},
            "bootstrap": {
                "dcs": {**self.dynamic, "postgresql": {"use_pg_rewind": True, "parameters": {"wal_keep_size": "64MB"}}},
                "initdb": ["data-checksums", {"encoding": "UTF8"}, {"locale": "C"}]},
            "postgresql": {
                "listen": "0.0.0.0:5432", "connect_address": f"{address}:5432", "data_dir": DATA, "bin_dir": BIN,
                "authentication": {"superuser": access, "replication": access, "rewind": access},
                "pg_hba": ["local all all trust", "host all all 127.0.0.1/32 trust", "host all all 10.77.0.0/24 trust",
                           "host replication all 10.77.0.0/24 trust",
                           # Patroni asks its own server over the replication protocol where its log stands.
                           "host replication all 127.0.0.1/32 trust", "local replication all trust"],
                "parameters": {"unix_socket_directories": "/run/postgresql", "shared_buffers": "32MB", "max_wal_size": "256MB"}},
            "watchdog": {"mode": "off"}}, indent=1)

    def begin(self, host, log, *words):
        """A daemon on a host, as systemd would begin it."""
        self.lab.on(host, "sh", "-c", 'log=$1; shift; setsid "$@" < /dev/null >> "$log" 2>&1 &', "-", f"{HOME}/{log}",
                    "setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--", "env", f"HOME={HOME}", *words)

    def begin_etcd(self, host):
        address = f"10.77.0.1{host[1:]}"
        self.begin(host, "etcd.log", "etcd", "--name", host, "--data-dir", f"{HOME}/etcd",
                   "--listen-peer-urls", f"http://{address}:2380", "--initial-advertise-peer-urls", f"http://{address}:2380",
                   "--listen-client-urls", f"http://{address}:2379", "--advertise-client-urls", f"http://{address}:2379",
                   "--initial-cluster", ",".join(f"{one}=http://10.77.0.1{one[1:]}:2380" for one in self.hosts),
                   "--initial-cluster-state", "new")

    def begin_patroni(self, host):
        self.begin(host, "patroni.log", "patroni", f"{HOME}/patroni.yml")

    def members(self, host):
        try:
            return json.loads(self.lab.on(host, "python3", "-SEc", "import sys, urllib.request as u; print(u.urlopen(sys.argv[1], "
                                          "timeout=3).read().decode())", f"http://10.77.0.1{host[1:]}:8008/cluster", check=False))
        except ValueError:
            return {}

    def primary(self):
        for host in self.lab.living():
            members = self.members(host).get("members", [])
            leader = [one["name"] for one in members if one["role"] == "leader" and one["state"] == "running"]
            count = sum(one["state"] in ("running", "streaming") for one in members)
            synchronous = any(one["role"] == "sync_standby" for one in members)
            if len(leader) == 1 and count == len(self.hosts) and synchronous == self.synchronous:
                return leader[0] if self.servers.primary(len(self.hosts) - 1) == leader[0] else None
        return None

    def candidate(self, host):
        """Only a synchronous standby may take over."""
        members = self.members(host).get("members", [])
        return next((one["name"] for one in members if one["role"] == "sync_standby"), None)

    def switch(self, host, standby):
        self.lab.on(host, "env", f"HOME={HOME}", "LC_ALL=C.UTF-8", "LANG=C.UTF-8", "patronictl", "-c", f"{HOME}/patroni.yml",
                    "switchover", "lab", "--leader", host, "--candidate", self.candidate(host) or standby, "--force")

    def rejoin(self, host):
        if not self.lab.pids(host, "etcd", "--name"):
            self.servers.own()
            self.begin_etcd(host)
        if not self.lab.pids(host, "patroni.yml"):
            self.begin_patroni(host)

    def show(self):
        return json.dumps([self.members(host) for host in self.lab.living()], indent=1)


class PatroniWithDefaults(Patroni):
    """Patroni as its packages' sample has it."""
    dynamic = {"ttl": 30, "loop_wait": 10, "retry_timeout": 10, "maximum_lag_on_failover": 1048576}
    rest, synchronous = 25, False


STACKS = {
    "ours": (Ours, "HaCluster, ha:postgresql, token 1 s"),
    "ours-default": (OursWithDefaults, "HaCluster, ha:postgresql, corosync's defaults"),
    "ours-paf": (OursWithPaf, "HaCluster with PAF, token 1 s"),
    "ours-pgsql": (OursWithPgsql, "HaCluster with ocf:heartbeat:pgsql, token 1 s"),
    "pacemaker": (PacemakerWithPaf, "Pacemaker with PAF, token 1 s, monitor 1 s"),
    "pacemaker-default": (PacemakerWithDefaults, "Pacemaker with PAF, defaults"),
    "patroni": (Patroni, "Patroni, ttl 20 s, loop 1 s, synchronous"),
    "patroni-default": (PatroniWithDefaults, "Patroni, defaults"),
}
NEEDS = {
    "ours": ("postgresql-15", ("/usr/lib/postgresql/15/bin/postgres",)),
    "ours-paf": ("postgresql-15 resource-agents-paf", ("/usr/lib/ocf/resource.d/heartbeat/pgsqlms",)),
    "ours-pgsql": ("postgresql-15 resource-agents", ("/usr/lib/ocf/resource.d/heartbeat/pgsql",)),
    "pacemaker": ("pacemaker pacemaker-cli-utils resource-agents-paf", ("/usr/sbin/pacemakerd", "/usr/sbin/crm_resource",
                                                                       "/usr/lib/ocf/resource.d/heartbeat/pgsqlms")),
    "patroni": ("patroni etcd-server etcd-client python3-etcd python3-psycopg2", ("/usr/bin/patroni", "/usr/bin/etcd", "/usr/bin/etcdctl")),
}


def missing(name):
    """What a stack lacks here, as something to do; empty for nothing."""
    packages, files = NEEDS[name.removesuffix("-default")]
    if lacking := need("ha"):
        return lacking
    return "" if all(map(os.path.exists, (f"{BIN}/postgres", *files))) else f"{name} is not installed: deploy/need {packages}"


def clock():
    return time.strftime("%H:%M:%S", time.gmtime())
