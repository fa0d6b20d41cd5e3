"""A client, and the threads that watch the hosts from outside. They record into the current history."""

import itertools
import socket
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing, suppress

from hosts.debianhosts import VIRTUAL_IP
from hosts.system import run
from labs import LabError, read

from scenarios.randomlab.effects import cpu_wait_s
from scenarios.randomlab.history import PRIMARY, SERVICE, Fencing, Request, Rows, Sighting, Status
from scenarios.randomlab.services import TIMEOUT_S, Connection, Database
from scenarios.randomlab.stage import Stage

REQUEST_PAUSE_S, SIGHTING_PAUSE_S, CPU_PAUSE_S, STATUS_PAUSE_S = 0.05, 0.1, 1, 2
READ_TIMEOUT_S = 20
# An ARP request for an Ethernet address, after the frame's two addresses, and an unused address to send it from.
ARP_REQUEST, ARP_SENDER, ETH_P_ARP = bytes.fromhex("0806 0001 0800 0604 0001"), "10.88.0.2", 0x806


class Observer:
    """It watches until the stage's cleanup."""

    def __init__(self, stage: Stage) -> None:
        self.stage, self.service = stage, stage.service
        self.history = stage.layout.new_history()
        # The last host that was seen to run the service.
        self.active = stage.servers[0]
        self.acknowledged: list[int] = []
        self.is_over = threading.Event()
        # ARP gets a port of its own. On the client's, the answers would hide a missing gratuitous ARP.
        run(*stage.client, "ip", "link", "add", "probe", "arp", "off", "up", "type", "veth", "peer", "name", "probes")
        run(*stage.client, "ip", "link", "set", "probes", "master", "hub", "up")
        stage.switch.on_fence = self._record_fencing
        self.pool = stage.cleanup.enter_context(ThreadPoolExecutor(16, initializer=stage.enter_network))
        stage.cleanup.callback(self.is_over.set)
        self.watchers: list[Future[None]] = [self.pool.submit(self._request), self.pool.submit(self._watch_arp)]
        self.watchers.append(self.pool.submit(self._watch_cpu))
        for watch in (self._watch_service, self._watch_address, self._watch_status):
            self.watchers += [self.pool.submit(watch, host) for host in stage.servers]

    def check(self) -> None:
        """Raises LabError if a thread has failed, because the checkers would then miss what it records."""
        for watcher in self.watchers:
            if watcher.done():
                raise LabError(f"an observer has failed: {watcher.exception()!r}")

    def is_served_since(self, moment: float) -> bool:
        """Returns whether there were requests since then, and all were served."""
        recent = list(itertools.takewhile(lambda one: one.answered >= moment, reversed(self.history.requests)))
        return bool(recent) and all(one.is_served for one in recent)

    def read_rows(self) -> bool:
        """Records what a database has stored. Returns false if it cannot be read."""
        if not isinstance(self.service, Database):
            return True
        acknowledged = frozenset(self.acknowledged)
        with suppress(OSError), closing(self._connection(READ_TIMEOUT_S)) as connection:
            self.history.rows.append(Rows(acknowledged, self.pool.submit(self.service.rows, connection).result()))
            return True
        return False

    def _connection(self, timeout_s: float) -> Connection:
        return Connection((VIRTUAL_IP, self.service.port), timeout_s, self.service.log_in)

    def _record_fencing(self, host: str) -> None:
        self.history.fencings.append(Fencing(host, time.monotonic(), self.stage.switch.delay_s))
        self.history.note(f"the power switch fences {host}")

    def _request(self) -> None:
        # Each error is noted once in an outage.
        row, noted = 0, {""}
        with closing(self._connection(TIMEOUT_S)) as connection:
            while not self.is_over.wait(REQUEST_PAUSE_S):
                row, asked, error = row + 1, time.monotonic(), ""
                try:
                    if self.service.request(connection, row):
                        self.acknowledged.append(row)
                except OSError as failure:
                    error = str(failure) or "failed"
                self.history.requests.append(Request(asked, time.monotonic(), not error))
                if error not in noted:
                    self.history.note(f"client: {error or 'served'} (row {row})")
                noted = (noted - {""}) | {error} if error else {""}

    def _watch(self, what: str, host: str, is_there: Callable[[int], bool]) -> None:
        was_there = False
        while not self.is_over.wait(SIGHTING_PAUSE_S):
            asked, pid = time.monotonic(), self.stage.init(host)
            found = bool(pid) and is_there(pid)
            self.history.sightings.append(Sighting(what, host, asked, time.monotonic(), found))
            if found != was_there:
                self.history.note(f"{host} {'has' if found else 'no longer has'} {what}")
            was_there = found

    def _watch_service(self, host: str) -> None:
        def runs(pid: int) -> bool:
            local.address = f"/proc/{pid}/root{self.service.unix_socket}"
            found = self.service.runs(f"/proc/{pid}/root", local)
            if found:
                self.active = host
            return found

        with closing(Connection("", TIMEOUT_S, self.service.log_in)) as local:
            self._watch(PRIMARY if self.service.is_database else SERVICE, host, runs)

    def _watch_address(self, host: str) -> None:
        self._watch("the virtual IP", host, lambda pid: f"|-- {VIRTUAL_IP}\n" in read(f"/proc/{pid}/net/fib_trie"))

    def _watch_arp(self) -> None:
        """This also sees a network stack that outlives its host. A host's MAC address ends with its number."""
        wanted = socket.inet_aton(VIRTUAL_IP)
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as port:
            port.bind(("probe", ETH_P_ARP))
            port.setblocking(False)
            own = port.getsockname()[4]
            request = b"\xff" * 6 + own + ARP_REQUEST + own + socket.inet_aton(ARP_SENDER) + bytes(6) + wanted
            while not self.is_over.is_set():
                asked, hosts = time.monotonic(), set()
                port.send(request)
                time.sleep(SIGHTING_PAUSE_S)
                with suppress(BlockingIOError):
                    while frame := port.recv(100):
                        if frame[:6] == own and frame[28:32] == wanted:
                            hosts.add(f"d{frame[27]}")
                answered = time.monotonic()
                for host in self.stage.hosts:
                    self.history.sightings.append(Sighting("an ARP answer", host, asked, answered, host in hosts))

    def _watch_cpu(self) -> None:
        """Adds up how long the hosts waited for a CPU during outages, which tells an overloaded machine apart."""
        before: dict[int, float] = {}
        while not self.is_over.wait(CPU_PAUSE_S):
            now = {pid: cpu_wait_s(pid) for pid in map(self.stage.init, self.stage.hosts)}
            if not self.is_served_since(time.monotonic() - CPU_PAUSE_S):
                self.history.starved_s += max(0, *(now[pid] - before.get(pid, now[pid]) for pid in now))
            before = now

    def _watch_status(self, host: str) -> None:
        """The status matters only during an outage, and a query costs the host some CPU time."""
        while not self.is_over.wait(STATUS_PAUSE_S):
            asked = time.monotonic()
            if not self.is_served_since(asked - STATUS_PAUSE_S):
                is_healthy = self.stage.is_awake(host) and self.stage.manager.state(self.stage, host) == "HEALTHY"
                self.history.statuses.append(Status(host, asked, is_healthy))
