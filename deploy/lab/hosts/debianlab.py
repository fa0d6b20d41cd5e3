"""Real Debian hosts from Python, with what `labs` offers of a lab of namespaces: each has its own systemd, and runs the package,
or Pacemaker beside it."""
import os
import re
import subprocess

from labs import EMBEDDED, HERE, Lab, read, wait
from switch import Switch

NETWORK = "10.88.0.1"
WITNESS, PORT = "10.88.0.100", 9000
# What the hosts have beside Debian's smallest set.
WITH = "pacemaker,pacemaker-cli-utils,resource-agents,mariadb-server"


class DebianLab(Lab):
    """Hosts d1, d2, ... of deploy/lab/debian."""
    program, network = "/usr/bin/ha", NETWORK
    # How long manual waits for a state, and how long it pauses between two queries, in seconds.
    state_limit, pause = 120, 0.2

    def __init__(self, prefix, stack="ha"):
        super().__init__(prefix, stack)
        self.folder = os.path.join(os.environ.get("HA_LAB_ROOT", "/tmp"), "ha-debian", prefix)
        self.word = [os.path.join(HERE, "debian"), "--name", prefix]
        self.switch = None
        os.environ.setdefault("HA_DEBIAN_WITH", WITH)

    def up(self, count, token):
        """The token is the hosts' own, 1 s."""
        self.down()
        embedded = EMBEDDED and self.stack == "ha"
        self.run("bare" if embedded else "up", str(count), timeout=900)
        self.hosts = [f"d{number}" for number in range(1, count + 1)]
        subprocess.run(["ip", "-n", f"{self.prefix}-debian", "addr", "replace", f"{WITNESS}/24", "dev", "hub"], check=True)
        self.switch = Switch(self.prefix, WITNESS, PORT)
        for host in self.hosts:
            self.on(host, "systemctl", "disable", "-q", "--now", "nginx", "mariadb", *(["corosync", "pacemaker"] if embedded else []))
            self.on(host, "mkdir", "-p", "/usr/lib/ocf/resource.d/lab")
            self.put(host, "/usr/sbin/fence_lab", self.switch.agent, "755")
            for agent in ("timed", "workers", "stubborn"):
                self.put(host, f"/usr/lib/ocf/resource.d/lab/{agent}", read(os.path.join(HERE, "agents", agent)), "755")
        if embedded:
            self.embed()
        elif self.stack == "pacemaker":
            for host in self.hosts:
                self.on(host, "systemctl", "disable", "-q", "--now", "ha")
            for host in self.hosts:
                self.on(host, "systemctl", "start", "pacemaker")

    def embed(self):
        """A cluster as a new user makes it."""
        for host in self.hosts:
            self.on(host, "rm", "-rf", "/etc/corosync")
        self.run("install", timeout=900)
        said = self.on("d1", "ha", "cluster", "make", "--lost-after", "1s", *(f"{host}={NETWORK}{host[1:]}" for host in self.hosts))
        for host, token in zip(self.hosts[1:], re.findall(r"ha cluster join (\S+)", said)):
            self.on(host, "ha", "cluster", "join", token)
        wait("all hosts together", lambda: all((self.status(host) or {}).get("nodesOnline") == len(self.hosts) for host in self.hosts))

    def down(self):
        if self.switch:
            self.switch.end()
            self.switch = None
        super().down()

    def on(self, host, *words, check=True):
        return self.run("on", host[1:], *words, check=check).stdout

    def init(self, host):
        text = read(os.path.join(self.folder, host[1:], "init")).split()
        return int(text[0]) if text and os.path.isdir(f"/proc/{text[0]}") else 0

    def put(self, host, path, text, mode="644"):
        """A file on a host; its path there."""
        subprocess.run([*self.word, "on", host[1:], "sh", "-c", 'cat > "$1" && chmod "$2" "$1"', "sh", path, mode], input=text,
                       text=True, check=True)
        return path
