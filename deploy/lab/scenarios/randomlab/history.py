"""What was done and seen in one round. The checkers read nothing else. Times are those of time.monotonic()."""

import math
import time
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import NamedTuple

# What a sighting of the service is called.
PRIMARY, SERVICE = "a writable primary", "the service"
POWER_FAULTS = ("cut", "dead", "blackout", "reboot")


class Harm(Enum):
    """What a fault allows the cluster to do."""

    NONE = auto()  # Nothing, unless it lasts longer than the cluster must tolerate.
    SERVICE = auto()  # Restart or move the service.
    MOVE = auto()  # The same, and the service must leave the host.
    NETWORK = auto()  # It separates all hosts. The idle one of two hosts may be fenced, but none of three.
    LINK = auto()  # It separates two hosts. The same, as long as a third host can relay.
    HOST = auto()  # Fence the hosts that it names.


@dataclass
class Injection:
    """One attempt at a step."""

    name: str
    hosts: tuple[str, ...]
    harm: Harm
    began: float
    ended: float = math.inf
    tolerated_s: float = math.inf


class Sighting(NamedTuple):
    """Whether a host had something that only one host may have, at some moment between `asked` and `answered`."""

    what: str
    host: str
    asked: float
    answered: float
    is_there: bool


class Request(NamedTuple):
    asked: float
    answered: float
    is_served: bool


class Status(NamedTuple):
    host: str
    at: float
    is_healthy: bool


class Fencing(NamedTuple):
    host: str
    at: float
    # For how long a slow device had kept the request.
    waited_s: float = 0


class Death(NamedTuple):
    host: str
    at: float
    # Whether the host reported a HEALTHY cluster just before.
    was_healthy: bool


class Server(NamedTuple):
    host: str
    pid: int


class Rows(NamedTuple):
    """The writes that had been acknowledged before the database was read, and what it then had."""

    acknowledged: frozenset[int]
    stored: list[int]


@dataclass
class History:
    size: int
    has_fencing: bool = True
    is_ours: bool = True
    # The hosts that are no witnesses.
    servers: tuple[str, ...] = ()
    is_database: bool = False
    replicas_forget: bool = False
    # How long the fence agent takes to reset a host.
    device_s: float = 0
    began: float = field(default_factory=time.monotonic)
    injections: list[Injection] = field(default_factory=list)
    sightings: list[Sighting] = field(default_factory=list)
    requests: list[Request] = field(default_factory=list)
    statuses: list[Status] = field(default_factory=list)
    fencings: list[Fencing] = field(default_factory=list)
    deaths: list[Death] = field(default_factory=list)
    rows: list[Rows] = field(default_factory=list)
    server_before: Server | None = None
    server_after: Server | None = None
    # Each is empty, or describes a wait that reached its limit.
    unserved: str = ""
    unhealthy: str = ""
    # The steps that had no effect, each with the reason.
    without_effect: list[str] = field(default_factory=list)
    # The waiver under which clients were not served while a host was dead.
    waived: str = ""
    # For how much of the outages a host had work and no CPU. It is reported, and excuses nothing.
    starved_s: float = 0
    notes: list[str] = field(default_factory=list)

    def note(self, text: str) -> None:
        self.notes.append(f"{time.strftime('%T')} {time.monotonic() - self.began:5.1f} {text}")

    def outages(self) -> list[tuple[float, float]]:
        """Returns each span from a failed request to the next answer, or to the last failure if none followed."""
        spans: list[tuple[float, float]] = []
        has_failed = False
        for request in self.requests:
            if has_failed:
                spans[-1] = (spans[-1][0], request.answered)
            elif not request.is_served:
                spans.append((request.asked, request.answered))
            has_failed = not request.is_served
        return spans

    def outage_s(self) -> float:
        return sum(end - start for start, end in self.outages())
