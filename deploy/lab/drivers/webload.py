"""HTTP clients for balance. Each response's body is the name of the server that sent it."""

import http.client
import re
import signal
import subprocess
import tempfile
import threading
import time
from dataclasses import dataclass

from labs import LabError, wait

LIMIT_S = 180
# TCP repeats a lost SYN after 1 s, so a request that takes this long has lost a packet.
DELAYED_S = 0.9
REQUEST_TIMEOUT_S = 10
ERRORS = (OSError, http.client.HTTPException)


def get(connection: http.client.HTTPConnection) -> str:
    connection.request("GET", "/")
    response = connection.getresponse()
    if response.status != http.HTTPStatus.OK:
        raise http.client.HTTPException(f"status {response.status}")
    return response.read().decode()


def wrk_counts(output: str) -> tuple[int, int]:
    """Returns the numbers of completed and of failed requests in wrk's summary."""
    completed = re.search(r"(\d+) requests in", output)
    if not completed:
        raise LabError(f"wrk printed no summary: {output}")
    errors = "".join(re.findall(r"(?:Socket errors|3xx responses):(.*\n)", output))
    return int(completed[1]), sum(map(int, re.findall(r"\d+", errors)))


@dataclass(frozen=True)
class Request:
    begun_at: float
    duration_s: float
    # Empty if the request failed.
    server: str


class Held(threading.Thread):
    """One keep-alive connection with ten requests a second. It never reconnects."""

    def __init__(self, address: str, is_over: threading.Event) -> None:
        super().__init__(daemon=True)
        self.connection = http.client.HTTPConnection(address, timeout=LIMIT_S)
        self.connection.auto_open = 0
        self.connection.connect()
        self.server, self.is_over = get(self.connection), is_over
        self.error, self.answered_at, self.longest_gap_s = "", time.monotonic(), 0.0

    def run(self) -> None:
        try:
            while not self.is_over.wait(0.1):
                begun_at = time.monotonic()
                get(self.connection)
                self.answered_at = begun_at
                self.longest_gap_s = max(self.longest_gap_s, time.monotonic() - begun_at)
        except ERRORS as error:
            self.error = "closed" if isinstance(error, http.client.RemoteDisconnected) else type(error).__name__
        finally:
            self.connection.close()


class Load:
    """wrk with a new connection for each request, keep-alive connections to every server, and 50 timed requests a
    second. The timed requests also show connections that hang, which wrk does not count."""

    def __init__(self, address: str, servers: tuple[str, ...]) -> None:
        self.address, self.is_over = address, threading.Event()
        self.requests: list[Request] = []
        self.pending: list[threading.Thread] = []
        self.held: list[Held] = []
        wait("eight connections to each server", lambda: self.hold_another(servers), every=0, limit=LIMIT_S)
        self.script = tempfile.NamedTemporaryFile("w", suffix=".lua")  # noqa: SIM115
        print("function delay() return 5 end", file=self.script, flush=True)
        options = f"-t 1 -c 4 -d 10m --timeout {REQUEST_TIMEOUT_S}s -s {self.script.name}".split()
        self.wrk = subprocess.Popen(
            ["wrk", *options, "-H", "Connection: close", f"http://{address}/"], stdout=subprocess.PIPE, text=True
        )
        self.timer = threading.Thread(target=self.repeat, daemon=True)
        self.timer.start()

    def __enter__(self) -> "Load":
        return self

    def __exit__(self, *_: object) -> None:
        self.is_over.set()
        self.wrk.kill()
        self.wrk.wait()
        self.script.close()

    def hold_another(self, servers: tuple[str, ...]) -> bool:
        try:
            self.held.append(Held(self.address, self.is_over))
        except ERRORS as error:
            raise LabError(f"a request to {self.address} failed before any fault: {error!r}") from error
        self.held[-1].start()
        return all(sum(one.server == server for one in self.held) >= 8 for server in servers)

    def repeat(self) -> None:
        while not self.is_over.wait(0.02):
            self.pending.append(threading.Thread(target=self.request, daemon=True))
            self.pending[-1].start()

    def request(self) -> None:
        begun_at = time.monotonic()
        connection = http.client.HTTPConnection(self.address, timeout=REQUEST_TIMEOUT_S)
        try:
            server = get(connection)
        except ERRORS:
            server = ""
        connection.close()
        self.requests.append(Request(begun_at, time.monotonic() - begun_at, server))

    def wait_served_by(self, servers: set[str]) -> None:
        """Waits until exactly these servers have answered 100 new requests in a row."""
        since = time.monotonic()

        def is_served() -> bool:
            latest = [one.server for one in self.requests[-100:] if one.begun_at > since]
            return len(latest) == 100 and set(latest) == servers

        wait(f"answers from {', '.join(sorted(servers))} only", is_served, limit=LIMIT_S)

    def wait_for_held(self, servers: set[str]) -> None:
        """Waits until every keep-alive connection to these servers has been answered again or has ended."""
        since, kept = time.monotonic(), [one for one in self.held if one.server in servers]
        wait("open connections", lambda: all(one.error or one.answered_at > since for one in kept), limit=LIMIT_S)

    def end(self) -> tuple[int, int]:
        """Returns the numbers of all requests on new connections, and of the failed ones."""
        self.is_over.set()
        self.wrk.send_signal(signal.SIGINT)
        completed, failed = wrk_counts(self.wrk.communicate(timeout=LIMIT_S)[0])
        if not completed:
            raise LabError("wrk completed no request")
        self.timer.join()
        for thread in self.pending:
            thread.join()
        return completed + failed + len(self.requests), failed + sum(not one.server for one in self.requests)

    def disturbed_until(self, fault_at: float) -> float:
        """Returns how long after a fault the last request began that failed or was delayed."""
        bad = [one.begun_at for one in self.requests if not one.server or one.duration_s > DELAYED_S]
        return max([fault_at, *bad]) - fault_at
