"""What breaks under a database of the lab, and what mends it afterwards. Used by dbruns beside this file."""
import os
import signal
import time

from labs import LabError, read, wait

FAULTS = {
    "killed": "the primary's first process is killed",
    "off": "the primary's host loses its power",
    "cut": "the primary's host hears and is heard by nobody",
    "deaf": "the primary's host is heard, and hears nobody",
    "mute": "the primary's host hears, and is heard by nobody",
    "frozen": "all processes of the primary's host stand still; after the takeover they would go on",
    "standby": "a standby's host loses its power",
    "standbys": "one standby's host loses its power, and two seconds later the other's",
    "switch": "the primary is moved to another host",
    "manager": "the cluster manager on the primary's host is killed, and comes back",
    "corosync": "corosync on the primary's host is killed",
    "coordinator": "the primary is killed, and the coordinator's host loses its power while another is promoted",
    "slow": "the primary's host loses its power, and the power switch takes 20 s",
    "device": "the primary's host loses its power, and its first fencing device never answers",
    "full": "the primary's disk is full",
    "crowded": "a standby's disk is full",
    "extra": "the primary is cut off, takes rows that nobody else has, is switched off, and returns",
}


class Breaker:
    """Breaks one lab."""

    def __init__(self, stack):
        self.lab, self.stack = stack.lab, stack

    def break_it(self, fault, primary):
        """Breaks it now; gives what mends it later, or None."""
        return getattr(self, fault)(primary, *(host for host in self.lab.hosts if host != primary))

    def shows(self, fault, primary):
        """What the fault does is there: another primary, or, where the primary stays, what the cluster says of it."""
        if fault not in ("standby", "standbys", "manager", "full", "crowded"):
            return self.stack.has_taken_over(primary, fault in ("killed", "coordinator"))
        now = self.stack.ha.status(primary)
        # Until a lost host is "offline", the power switch is busy with it: it would go off again.
        return now and {
            "standby": any(node["state"] == "offline" for node in now["nodes"]), "standbys": not now["quorate"],
            "manager": now["epoch"] > 0}.get(fault, any("is full" in one["text"] for one in now["attention"]))

    def power(self, word, *hosts):
        for host in hosts:
            self.lab.run("power", host[1:], word)

    def again(self, *hosts):
        return lambda: self.power("on", *hosts)

    def mode(self, text):
        """How the power switch behaves from now on."""
        self.lab.write("power.mode", text)

    def killed(self, primary, *_):
        self.stack.servers.kill(self.stack.servers.postmaster(primary))

    def off(self, primary, *_):
        self.power("off", primary)
        return self.again(primary)

    def cut(self, primary, *_):
        return self.apart(primary)

    def deaf(self, primary, *_):
        return self.apart(primary, "--in")

    def mute(self, primary, *_):
        return self.apart(primary, "--out")

    def apart(self, host, *how):
        self.lab.run("cut", host[1:], *how)
        return lambda: self.lab.run("heal", host[1:])

    def frozen(self, primary, *_):
        stopped = [number for number, _, _ in self.lab.processes(primary)]
        for number in stopped:
            os.kill(number, signal.SIGSTOP)

        def thaw():
            for number in stopped:
                try:
                    os.kill(number, signal.SIGCONT)
                except OSError:
                    pass
        return thaw

    def standby(self, _, one, *__):
        return self.off(one)

    def standbys(self, _, one, other):
        self.power("off", one)
        time.sleep(2)
        self.power("off", other)
        return self.again(one, other)

    def switch(self, _, one, *__):
        self.stack.switch("", one)

    def manager(self, primary, *_):
        self.lab.kill(primary, "ha run")

    def corosync(self, primary, *_):
        self.lab.kill(primary, "corosync -f")

    def coordinator(self, primary, one, *_):
        status = self.stack.ha.status(one)
        host = status and status["coordinator"]
        init = host and self.lab.init(host)
        if not init:
            raise LabError("no host coordinates")
        logs = [os.path.join(self.lab.folder, name, "log/ha.log") for name in self.lab.hosts]
        begins = {path: len(read(path)) for path in logs}
        self.killed(primary)
        wait("a promotion", lambda: any("can be promoted" in read(path)[begins[path]:] for path in logs), every=0.001)
        os.kill(init, signal.SIGKILL)
        self.power("off", host)
        return self.again(host)

    def slow(self, primary, *_):
        self.mode("device=first fail\nslow 20\n")
        return self.misled(primary)

    def device(self, primary, *_):
        self.mode("device=first hang\n")
        return self.misled(primary)

    def misled(self, primary):
        self.power("off", primary)

        def mend():
            self.mode("")
            self.power("on", primary)
        return mend

    def full(self, primary, *_):
        return self.fill(primary)

    def crowded(self, _, one, *__):
        return self.fill(one)

    def fill(self, host):
        path = os.path.join(self.lab.folder, host, self.stack.place, "full")
        with open(path, "wb", buffering=0) as file:
            block = bytes(1 << 20)
            try:
                while True:
                    while file.write(block):
                        pass
            except OSError:
                # What is left of the last block goes, too.
                try:
                    while True:
                        file.write(bytes(4096))
                except OSError:
                    pass

        return lambda: os.unlink(path)

    def extra(self, primary, *_):
        self.lab.run("cut", primary[1:])
        self.stack.write_alone(primary)
        self.power("off", primary)

        def mend():
            self.lab.run("heal", primary[1:])
            self.power("on", primary)
        return mend
