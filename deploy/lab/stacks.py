"""What keeps the lab's virtual IP and web server alive: ours, or Pacemaker beside it. Each is asked in its own words."""
import os

from drivers import Seen
from drivers.pacemaker import Pacemaker
from labs import PROGRAM, example, wait
from scenarios.command import require


class Ha:
    """HaCluster."""
    name = "ha"
    daemons = ("ha run",)

    def __init__(self, lab):
        self.lab = lab
        self.program = lab.program

    def ha(self, host, *words, check=True):
        return self.lab.on(host, self.program, *words, check=check)

    def status(self, host):
        return self.lab.status(host)

    def configure(self, path=None):
        first = self.lab.hosts[0]
        wait("an epoch", lambda: (lambda now: now and now["coordinator"])(self.status(first)))
        self.ha(first, "apply", path or self.lab.write("web.conf", example(self.lab.hosts)))

    def seen(self):
        for host in self.lab.living():
            now = self.status(host)
            if now and now["state"] == "HEALTHY" and now["transition"] == "settled" \
                    and all(node["state"] == "online" for node in now["nodes"]):
                return Seen([one["on"] for one in now["resources"] if one["id"] == "www"][0][0], now["coordinator"],
                            now["epoch"])
        return None

    def drain(self, by, host):
        self.ha(by, "node", "drain", host)

    def undrain(self, by, host):
        self.ha(by, "node", "undrain", host)

    def move(self, by, host):
        self.ha(by, "move", "www", "--to", host)

    def unmove(self, by):
        """A move leaves nothing behind."""

    def cleanup(self, by):
        self.ha(by, "cleanup", "web")

    def show(self, host):
        return self.ha(host, "status", "--no-color", check=False)


STACKS: dict[str, type[Ha] | type[Pacemaker]] = {"ha": Ha, "pacemaker": Pacemaker}


def need(stack):
    """What a stack is called by when it cannot be tried here; empty when it can."""
    if stack == "pacemaker" and not all(map(os.path.exists, ("/usr/sbin/pacemakerd", "/usr/sbin/crm_mon"))):
        return "Pacemaker is not installed: deploy/need pacemaker pacemaker-cli-utils"
    if stack == "ha" and not os.access(os.path.join(PROGRAM, "ha"), os.X_OK):
        return f"{PROGRAM}/ha does not exist: dotnet publish src/Ha.Node -c Release -o artifacts/ha"
    return ""


def chosen_stacks(options):
    """The stacks that --stack names, once all of them are installed."""
    names = options.choices("--stack", STACKS, "both")
    require(*map(need, names))
    return names
