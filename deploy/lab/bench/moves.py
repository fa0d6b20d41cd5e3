"""How long an address of a virtual router is away, event by event: what is done to the active host, and what a client sees."""
import time

from hosts.vrrplab import Client, Watch, VRID, deadline

# daemon: the process that speaks is killed, and what stands behind it lives. all: every process of it is killed.
# preempt is measured whenever host a comes back.
EVENTS = ("host", "daemon", "all", "link", "planned", "preempt")
# Host b, the one that takes over, as it stands in the formula of the documents.
PRIORITY_OF_B = 100


class Moves:
    """One daemon on a bench: host a is active, host b is there for it."""

    def __init__(self, bench, daemon, interval, plain):
        self.bench, self.daemon, self.interval, self.plain = bench, daemon, interval, plain
        self.wait = 3.2 * interval / 1000 + 1.5
        self.watch = Watch(bench, None if plain else bytes((0, 0, 0x5e, 0, 1, VRID)))
        self.found = []

    def start(self, host):
        begin = self.bench.ours if self.daemon == "ours" else self.bench.keepalived
        begin(host, interval=self.interval, virtual_mac=not self.plain)

    def settle(self):
        """Host a is active, b is backup, and a client is answered."""
        bench = self.bench
        deadline(lambda: bench.has("a") and not bench.has("b"), 20 + 5 * self.wait, f"{self.daemon}: host a to be active\n{bench.log('a')}")
        client = Client(bench, every=0.005)
        try:
            deadline(lambda: client.last_good() > 20, 20, "answers")
        finally:
            client.end()

    def up(self):
        self.start("a")
        self.start("b")
        self.settle()

    def down(self):
        for host in "ab":
            self.bench.stop(host)
        self.watch.end()

    def last_advert(self, before):
        """When host a was heard for the last time."""
        own = self.bench.address("a")
        with self.watch.lock:
            return max((at for at, who, priority, _ in self.watch.adverts if who == own and priority > 0 and at < before), default=0)

    def at_phase(self, phase):
        """Waits for a place between two adverts of host a: how long others wait for it depends on that, and on no merit."""
        begin = time.monotonic()
        deadline(lambda: self.last_advert(time.monotonic()) > begin, 5 + self.interval / 1000, "an advert")
        time.sleep(max(0.0, self.last_advert(time.monotonic()) + phase * self.interval / 1000 - time.monotonic()))

    def measure(self, event, act, until, phase=None, after=None):
        """The longest gap that the client saw around an act."""
        client = Client(self.bench)
        time.sleep(0.2)
        if phase is not None:
            self.at_phase(phase)
        act()
        deadline(until, 20 + 5 * self.wait, f"the end of a move ({self.daemon}, {self.interval} ms)")
        before = client.last_good()
        deadline(lambda: client.last_good() > before + 50, 20 + self.wait, f"answers after a move ({self.daemon}, {self.interval} ms)")
        # Where the one before still lives, a frame of it may lead clients astray until the next advert.
        time.sleep(0.1 if phase is not None else max(0.3, 1.2 * self.interval / 1000))
        gap = client.end()
        record = {"interval": self.interval, "daemon": self.daemon, "event": event, "gap": round(gap, 2)}
        if phase is not None:
            # What the documents ask others to wait, from the last advert: three intervals and a skew.
            wanted = (3 + (256 - PRIORITY_OF_B) / 256) * self.interval
            record["beyond"] = round((client.worst[1] - self.last_advert(client.worst[1])) * 1000 - wanted, 2)
        self.found.append(record)
        return record

    def moved(self, to):
        other = "b" if to == "a" else "a"
        if self.daemon == "ours":
            return lambda: self.bench.role(to) == "active" and self.bench.role(other) != "active"
        return lambda: self.bench.has(to)

    def is_back(self, pid):
        """Another process is active on host a: it has gone on, or it has come back."""
        return self.bench.speaker("a") not in (0, pid) and self.bench.has("a") and (
            self.moved("a")() if self.daemon == "ours" else not self.bench.has("b"))

    def play(self, event, phase):
        bench = self.bench
        is_b = (lambda: bench.role("b") == "active") if self.daemon == "ours" else (lambda: bench.has("b"))
        back = lambda: self.start("a")
        if event == "host":
            def cut():
                bench.silence("a")
                bench.kill("a")
            self.measure(event, cut, is_b, phase)
            if self.plain and self.daemon == "ours":
                deadline(lambda: not bench.has("a"), 5, "the lease to end")
            bench.silence("a", False)
        elif event == "daemon":
            pid = bench.speaker("a")
            self.measure(event, lambda: bench.kill_speaker("a"), lambda: self.is_back(pid))
            self.settle()
            return
        elif event == "all":
            lease = []
            def end():
                bench.kill("a")
                begin = time.monotonic()
                if self.daemon == "ours":
                    deadline(lambda: not bench.has("a"), 5, "the dead daemon's address to go")
                    lease.append(round(time.monotonic() - begin, 2))
            record = self.measure(event, end, is_b)
            record["lease"] = lease[0] if lease else None
        elif event == "link":
            self.measure(event, lambda: bench.cable("a", False), is_b, phase)
            back = lambda: bench.cable("a", True)
        elif self.daemon == "ours":
            self.measure(event, lambda: bench.ask("a", do="yield", router="web"), is_b)
            self.measure(event, lambda: bench.ask("a", do="take", router="web"), self.moved("a"))
            return
        else:
            self.measure(event, lambda: bench.stop("a"), is_b)
        self.measure("preempt", back, self.moved("a"))
        self.settle()
