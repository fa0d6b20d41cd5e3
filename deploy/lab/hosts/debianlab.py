"""Real Debian hosts from Python, with what `labs` offers of a lab of namespaces: each has its own systemd, and runs the package,
or Pacemaker beside it."""
import os

from hosts.debianhosts import DebianHosts
from labs import EMBEDDED, HERE, read

# What the hosts have beside Debian's smallest set.
WITH = "pacemaker,pacemaker-cli-utils,resource-agents,mariadb-server"


class DebianLab(DebianHosts):
    """Hosts d1, d2, ... of deploy/lab/debian."""
    command_limit_s = 120
    # How long manual waits for a state, and how long it pauses between two queries, in seconds.
    state_limit, pause = 120, 0.2

    def __init__(self, prefix, stack="ha"):
        super().__init__(prefix, stack=stack)
        os.environ.setdefault("HA_DEBIAN_WITH", WITH)

    def up(self, count, token):
        """The token is the hosts' own, 1 s."""
        embedded = EMBEDDED and self.stack == "ha"
        self.hosts = [f"d{number}" for number in range(1, count + 1)]
        self.boot(command="bare" if embedded else "up")
        self.start_switch()
        for host in self.hosts:
            self.on(host, "systemctl", "disable", "-q", "--now", "nginx", "mariadb", *(["corosync", "pacemaker"] if embedded else []))
            self.on(host, "mkdir", "-p", "/usr/lib/ocf/resource.d/lab")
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
        self.form(options="--lost-after 1s")
