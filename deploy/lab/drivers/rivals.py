"""What others keep MariaDB and Redis with, on three hosts of the lab: Pacemaker with the agents of Debian's resource-agents, and Redis
Sentinel. Used by takeover, a new lab for each run: what an old primary needs then is left to a person."""
import os
import re

from labs import ADDRESS, wait
from drivers.mystacks import DATA as MYSQL
from drivers.mystacks import MariadbServers
from drivers.pgstacks import Stack, UnderPacemaker
from drivers.restacks import DATA as REDIS
from drivers.restacks import PASSWORD, RedisServers

# Moves the address with the primary: what people give Sentinel as client-reconfig-script.
RECONFIGURE = f"""#!/bin/sh
# NAME ROLE STATE FROM-IP FROM-PORT TO-IP TO-PORT
if ip -4 -o addr show dev eth0 | grep -q " $6/"; then
  ip addr add {ADDRESS}/24 dev eth0 2>/dev/null
  /usr/libexec/heartbeat/send_arp -i 50 -r 3 eth0 {ADDRESS} auto not_used not_used 2>/dev/null || arping -c 1 -A -I eth0 {ADDRESS} 2>/dev/null
else
  ip addr del {ADDRESS}/24 dev eth0 2>/dev/null
fi
exit 0
"""


class SafeServers(MariadbServers):
    """Servers that their package's own script begins, and begins again."""

    def postmaster(self, host):
        return [number for number, _, line in self.lab.processes(host) if re.match(r"(\S*/)?mariadbd ", line)]


class PacemakerMariadb(UnderPacemaker):
    """MariaDB by ocf:heartbeat:mariadb, semi-synchronous as that sets it."""
    place, words, agent = "mysql", ("--kind", "mariadb", "--user", "app"), "mariadb"

    def __init__(self, lab):
        super().__init__(lab)
        self.servers = SafeServers(lab, list(self.hosts))

    def make(self):
        """The same data on all hosts, with the users that it needs."""
        self.servers.make("log_bin = on", "log_slave_updates = on", "gtid_strict_mode = on", "slave_parallel_threads = 4")
        words = ("create user repl@'%' identified by 'lab'; grant all on *.* to repl@'%' with grant option; "
                 "create user repl@localhost identified by 'lab'; grant all on *.* to repl@localhost with grant option; "
                 "create user app@'%'; create database test; grant all on test.* to app@'%'; "
                 # The agent promotes nobody who has no place in the log.
                 "insert into gtid_slave_pos values (0, 1, 1, 1);")
        self.lab.write("users.sql", "use mysql;\nflush privileges;\n" + words.replace("; ", ";\n"))
        self.lab.on("n1", "sh", "-c", "mariadbd --no-defaults --tmpdir=/dev/shm --user=mysql --datadir=\"$1\" --bootstrap < /run/ha-lab/users.sql", "sh", MYSQL)
        for host in self.hosts:
            place = os.path.join(self.lab.folder, host, "mysql")
            if host != "n1":
                self.lab.on(host, "cp", "-a", "/run/ha-lab/n1/mysql/.", MYSQL)
            with open(os.path.join(place, "lab.cnf"), "w", encoding="utf8") as file:
                file.write(f"!include /run/ha-lab/mariadb.cnf\n[mariadbd]\nserver_id = {host[1:]}\n")
            self.lab.on(host, "sh", "-c", "mkdir -p /run/mysqld /var/log/mysql; chown mysql: /run/mysqld /var/log/mysql")
        self.begin({"config": f"{MYSQL}/lab.cnf", "node_list": " ".join(self.hosts), "replication_user": "repl", "replication_passwd": "lab",
                    "pid": "/run/mysqld/mysqld.pid", "socket": "/run/mysqld/mysqld.sock"})


class PacemakerRedis(UnderPacemaker):
    """Redis by ocf:heartbeat:redis."""
    place, words, agent = "redis", ("--kind", "redis"), "redis"

    def __init__(self, lab):
        super().__init__(lab)
        self.servers = RedisServers(lab, list(self.hosts))

    def make(self):
        self.servers.make(f"masterauth {PASSWORD}", f"dir {REDIS}", "repl-diskless-sync-delay 0")
        self.begin({"config": "/run/ha-lab/redis.conf", "rundir": REDIS, "socket_name": "sock", "pidfile_name": "pid"})


class Sentinel(Stack):
    """Redis with three Sentinels, and the address moved by their script; nobody is fenced."""
    kind, place, words, settle, by_person, once = "none", "redis", ("--kind", "redis"), 120, True, True
    down_after_ms = 1000

    def __init__(self, lab):
        super().__init__(lab)
        self.servers = RedisServers(lab, list(self.hosts))

    def make(self):
        self.servers.make(f"masterauth {PASSWORD}", f"dir {REDIS}", "repl-diskless-sync-delay 0", "protected-mode no")
        self.lab.write("reconfigure", RECONFIGURE, "755")
        for host in self.hosts:
            self.start(host, "/run/ha-lab/redis.conf", *([] if host == "n1" else ["--replicaof", "10.77.0.11 6379"]))
        self.lab.on("n1", "ip", "addr", "add", f"{ADDRESS}/24", "dev", "eth0")
        wait("the replicas", lambda: self.servers.primary(2), limit=60)
        for host in self.hosts:
            with open(os.path.join(self.lab.folder, host, "redis/sentinel.conf"), "w", encoding="utf8") as file:
                file.write(f"port 26379\nprotected-mode no\ndir {REDIS}\nlogfile {REDIS}/sentinel.log\nsentinel monitor lab 10.77.0.11 6379 2\n"
                           f"sentinel auth-pass lab {PASSWORD}\nsentinel down-after-milliseconds lab {self.down_after_ms}\n"
                           "sentinel failover-timeout lab 10000\nsentinel client-reconfig-script lab /run/ha-lab/reconfigure\n")
            self.start(host, f"{REDIS}/sentinel.conf", "--sentinel")
        wait("the Sentinels", lambda: "sentinels=3" in self.lab.on("n1", "redis-cli", "-p", "26379", "info", "sentinel", check=False)
             and "slaves=2" in self.lab.on("n1", "redis-cli", "-p", "26379", "info", "sentinel", check=False), limit=60)

    def start(self, host, *words):
        """A server on a host; as root, since its script moves an address."""
        self.lab.on(host, "sh", "-c", 'setsid "$@" < /dev/null > /dev/null 2>&1 &', "sh", "redis-server", *words)

    def switch(self, host, standby):
        self.lab.on(host, "redis-cli", "-p", "26379", "sentinel", "failover", "lab")

    def show(self):
        return self.lab.on(self.lab.living()[0], "redis-cli", "-p", "26379", "info", "sentinel", check=False)
