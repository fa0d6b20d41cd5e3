"""When a cluster is right to serve nobody while a host is dead. Each waiver is a pure function of what has happened.

A waiver ends with the repair of the host, and covers nothing else. All checkers still judge the round."""

from collections.abc import Callable

from scenarios.randomlab.history import POWER_FAULTS, PRIMARY, Death, History, Injection

# The time that a cluster gets to record a fencing, or to notice a fault in its status.
NOTICE_S = 3
HARMLESS = ("apply", "slow-fence", "dead")
SERVER_RESTARTS = (*POWER_FAULTS, "kill", "freeze", "full-root", "drain", "restart", "move")


def no_majority(_: History, deaths: list[Death]) -> bool:
    """No layout has a majority without two of its hosts."""
    return len({death.host for death in deaths}) > 1


def booted_alone(history: History, deaths: list[Death]) -> bool:
    """The last host of two has booted before it had fenced its peer, so its log may be outdated. Without fencing, and
    under Pacemaker, it waits after every boot."""
    if history.size != 2:
        return False
    dead = deaths[0]
    boots = [(one.began, one.ended) for one in _of_survivors(history, dead) if one.name in POWER_FAULTS]
    boots += [(one.at, one.at) for one in history.fencings if one.host != dead.host]
    proofs = [one for one in history.fencings if one.host == dead.host and one.at > dead.at and history.is_ours]
    # A device carries out a request even if its sender has lost power meanwhile.
    return bool(boots) and all(
        any(began < proof.at + NOTICE_S and proof.at - proof.waited_s < ended for began, ended in boots)
        for proof in proofs
    )


def primary_was_alone(history: History, deaths: list[Death]) -> bool:
    """A database on two servers commits without its replica after a fault, and a host died before that had ended."""
    dead = deaths[0]
    earlier = [one for one in _of_servers(history) if one.began <= dead.at]
    return len(history.servers) == 2 and _may_have_last_writes(history, dead) and _is_unsettled(dead, earlier)


def replica_forgot(history: History, deaths: list[Death]) -> bool:
    """A replica of MariaDB or Redis has restarted without a primary, and may have lost what it had acknowledged."""
    dead = deaths[0]
    restarts = [one for one in _of_survivors(history, dead) if one.name in SERVER_RESTARTS]
    was_reset = any(
        one.host != dead.host and one.host in history.servers and (one.at > dead.at or not dead.was_healthy)
        for one in history.fencings
    )
    has_restarted = was_reset or _is_unsettled(dead, restarts)
    return history.replicas_forget and _may_have_last_writes(history, dead) and has_restarted


def _of_servers(history: History) -> list[Injection]:
    return [one for one in history.injections if one.name not in HARMLESS and set(one.hosts) & set(history.servers)]


def _of_survivors(history: History, dead: Death) -> list[Injection]:
    # A rolling restart names only the primary's host.
    survivors = set(history.servers) - {dead.host}
    return [one for one in _of_servers(history) if one.name == "restart" or survivors & set(one.hosts)]


def _is_unsettled(dead: Death, faults: list[Injection]) -> bool:
    """A cluster that was HEALTHY after a fault has promised a failover again."""
    return any(not dead.was_healthy or one.ended > dead.at - NOTICE_S for one in faults)


def _may_have_last_writes(history: History, dead: Death) -> bool:
    """It cannot have them if another server has been the primary since its death."""
    is_outlived = any(
        one.what == PRIMARY and one.is_there and one.host != dead.host and one.asked > dead.at
        for one in reversed(history.sightings)
    )
    return history.is_database and dead.host in history.servers and not is_outlived


WAIVERS: tuple[Callable[[History, list[Death]], bool], ...] = (
    no_majority,
    booted_alone,
    primary_was_alone,
    replica_forgot,
)


def waiver(history: History, deaths: list[Death]) -> str:
    """Returns the name of the first waiver that applies while these hosts are dead, or an empty string."""
    return next((one.__name__ for one in WAIVERS if one(history, deaths)), "")
