"""A row of the matrix of virtual routers: a bench with its watch, and what is played on it. Several stand side by side."""
import os
import string
import sys
import traceback

from drivers.wire import arp
from hosts.vrrplab import Bench, Client, FORK, Watch, VIP, VRID, deadline

HIGH, LOW = 200, 100


class Lanes:
    """Names for benches that stand at the same time. Who wants one more waits for a free one."""

    def __init__(self, prefix, count):
        self.free = FORK.Queue()
        for letter in string.ascii_lowercase[:count]:
            self.free.put(prefix + letter)

    def take(self):
        return self.free.get()

    def give(self, name):
        self.free.put(name)


def together(cases):
    """Plays all at the same time, each in a process of its own. For each what it gave, and what failed ("" for nothing)."""
    def play(case, end):
        try:
            end.send((case(), ""))
        except (SystemExit, AssertionError) as why:
            end.send((None, str(why) or traceback.format_exc()))
        except Exception:
            end.send((None, traceback.format_exc()))

    running = []
    for case in cases:
        here, there = FORK.Pipe(duplex=False)
        sys.stdout.flush()
        process = FORK.Process(target=play, args=(case, there))
        process.start()
        there.close()
        running.append((process, here))
    for process, here in running:
        try:
            yield here.recv()
        except EOFError:
            yield None, "it ended without a word"
        process.join()


def all_hold(cases):
    failed = [why for _, why in together(cases) if why]
    assert not failed, "\n".join(failed)


class Row:
    """One bench with its watch; hosts a (the higher priority) and b."""

    def __init__(self, options, hosts=("a", "b")):
        self.lanes = options.lanes
        self.bench = Bench(self.lanes.take(), options.program, hosts)
        self.watch = Watch(self.bench)

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        if kind:
            print("\n".join(self.bench.said(host) for host in self.bench.hosts), flush=True)
        self.watch.end()
        self.bench.down()
        self.lanes.give(self.bench.prefix)

    def only(self, priority, interval, is6=None, limit=20):
        """Nobody but this one speaks, for three intervals."""
        window = 3 * interval / 1000 + 0.2
        deadline(lambda: self.watch.speakers(window, is6) == {priority}, limit + 8 * interval / 1000,
                 lambda: f"priority {priority} to speak alone; heard: {self.watch.speakers(window, is6)}")

    def there(self, host):
        """Waits for one of ours that was started: otherwise the other one may only seem to have won."""
        if os.path.exists(f"{self.bench.folder}/{host}.conf"):
            deadline(lambda: self.bench.role(host) != "none", 20, "ours to be there")

    def answered(self):
        client = Client(self.bench, every=0.005)
        try:
            deadline(lambda: client.answered() > 20, 10, "answers to the client")
        finally:
            client.end()

    def answers(self):
        """The hardware addresses that answer one question for the virtual address."""
        return arp(self.bench.client, VIP, 0.4)

    def theatre(self, start, stop, interval, families=(None,), returns=True):
        """Elect, stop the higher, start it again."""
        start("a"), start("b")
        for family in families:
            self.only(HIGH, interval, family)
        stop("a")
        for family in families:
            self.only(LOW, interval, family)
        if returns:
            start("a")
            for family in families:
                self.only(HIGH, interval, family)

    def leaks(self, host):
        """Frames of a host with the virtual address and its own MAC (F2)."""
        own = self.bench.mac(host)
        return [frame for frame in self.watch.wrong if own in (frame[1], frame[2])]


def pair(options, interval, ours, other, after=None, stop_other=None, families=(None,), casts="ab"):
    """Ours as the higher one (host a) and as the lower one, side by side."""
    def play(mine):
        with Row(options) as row:
            row.watch.virtual_mac = bytes((0, 0, 0x5e, 0, 1, VRID))

            def start(host):
                (ours if host == mine else other)(row.bench, host)
                row.there(host)

            def stop(host):
                (row.bench.stop if host == mine or stop_other is None else lambda one: stop_other(row.bench, one))(host)

            row.theatre(start, stop, interval, families)
            if after:
                after(row, mine)

    all_hold([lambda mine=mine: play(mine) for mine in casts])
