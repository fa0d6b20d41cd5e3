"""Redis under ours, on three hosts of the lab. Used by redis."""
import os
import re
import socket

from labs import LabError
from drivers.pgstacks import Ours, Servers, two_devices
from stacks import need

PACKAGED = "/usr/bin/redis-server"
OTHER = os.environ.get("HA_LAB_REDIS", "")
DATA = "/var/lib/redis"
CONFIG = "/run/ha-lab/redis.conf"
PASSWORD = "lab"
# The clients' command looks for it there.
os.environ["REDISCLI_AUTH"] = PASSWORD


class RedisServers(Servers):
    """The servers of a lab, as processes and at their sockets."""

    def make(self, *settings):
        """Its configuration; all begin empty."""
        self.lab.write("redis.conf", "\n".join(["bind * -::*", f"requirepass {PASSWORD}", "appendonly yes", f"logfile {DATA}/log",
            f"unixsocket {DATA}/sock", *settings]) + "\n")
        for host in self.hosts:
            self.lab.on(host, "chown", "redis:", DATA)

    def say(self, host, *words):
        """Asks a server at its socket, from outside of its host: no process is started to look at it."""
        try:
            with socket.socket(socket.AF_UNIX) as door:
                door.settimeout(3)
                door.connect(os.path.join(self.lab.folder, host, "redis/sock"))
                door.sendall(f"AUTH {PASSWORD}\r\n{' '.join(words)}\r\n".encode())
                answer = door.makefile("rb")
                if not answer.readline().startswith(b"+OK"):
                    raise LabError(f"{host} lets nobody in")
                line = answer.readline().decode().strip()
                return answer.read(int(line[1:])).decode() if line.startswith("$") else line[1:]
        except (OSError, ValueError) as error:
            raise LabError(f"{host}: {error}") from error

    def ask(self, host, text):
        """What the runs ask of every database, in its own words."""
        return self.say(host, "EXISTS", "extra") if text.startswith("select") else ""

    def accepts(self, host, is_sure=False):
        try:
            return bool(set(self.postmaster(host)) - self.killed) and "role:master" in self.say(host, "INFO", "replication")
        except LabError:
            return False

    def postmaster(self, host):
        return [number for number, _, line in self.lab.processes(host) if re.match(r"(\S*/)?(redis|valkey)-server (?!.*sentinel)", line)]

    def primary(self, standbys):
        """The one host that accepts writes, once so many replicas follow it; None before."""
        try:
            said = {host: self.say(host, "INFO", "replication") for host in self.hosts}
        except LabError:
            return None
        found = [host for host, text in said.items() if "role:master" in text]
        return found[0] if len(found) == 1 and said[found[0]].count("state=online") == standbys else None

    def forget_log(self, primary):
        """It keeps none that grows."""


class OursRedis(Ours):
    """Ours, with ha:redis."""
    place, words, example, shell = "redis", ("--kind", "redis"), "redis.conf", f"redis-cli -a {PASSWORD}"
    fencing = two_devices("re")

    def __init__(self, lab):
        super().__init__(lab)
        self.servers = RedisServers(lab, list(self.hosts))

    def prepare(self):
        """The cluster's file."""
        self.servers.make()
        other = f', program = "{OTHER}", user = redis, datadir = {DATA}' if OTHER else ""
        return self.from_example("re", "10.0.0.4", ('password = "secret://redis"', f"password = {PASSWORD}, config = {CONFIG}{other}"))

    def ready(self, host):
        """Both others count, as the cluster's record says."""
        record = self.lab.on(host, "/run/ha/tools/crm_attribute", "-G", "-q", "-n", "redis-record-db", check=False).split()
        return len(record) == 6 and record[2] == host and record[5] == ",".join(one for one in self.hosts if one != host)

    def write_alone(self, host):
        """A write on a primary that is cut off: accepted, and nobody waited for it."""
        self.servers.say(host, "SET", "extra", "1")


def missing():
    """What is not installed here, as something to do; empty for nothing."""
    if lacking := need("ha"):
        return lacking
    if OTHER and not os.access(OTHER, os.X_OK):
        return f"HA_LAB_REDIS is {OTHER}, which is no program: name a redis-server or valkey-server"
    # Another server has the package's account and folder.
    return "" if os.path.exists(PACKAGED) else "Redis is not installed: deploy/need redis-server"
