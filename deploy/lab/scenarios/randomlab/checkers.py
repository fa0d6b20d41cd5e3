"""The checkers. Each is a pure function of a round's history, and returns what was wrong, or an empty string.

For the duration of a fault, they use the measured one, which includes the delays of an overloaded machine."""

import math
from collections import Counter, defaultdict
from collections.abc import Callable
from itertools import combinations, pairwise, product

from scenarios.randomlab.bounds import bound_s
from scenarios.randomlab.history import POWER_FAULTS, PRIMARY, SERVICE, Fencing, Harm, History, Injection, Sighting

# The longest time between two sightings of one copy. Within it, a service cannot move away and back.
CONTINUOUS_S = 1
UNTRUE_S = 20
# After a split, the nodes reconnect, probe the service and stop it.
MERGE_S = 30
# A host that has served for this long is known to do so by both hosts of a pair.
SERVED_S = 2
SPLITS = (Harm.NETWORK, Harm.LINK)


def double(history: History) -> str:
    """Two hosts ran the service or a writable primary at once, or both had the virtual IP. Without fencing, that is
    right during a split."""
    sightings: dict[str, dict[str, list[Sighting]]] = defaultdict(lambda: defaultdict(list))
    for sighting in history.sightings:
        sightings[sighting.what][sighting.host].append(sighting)
    for what, by_host in sightings.items():
        spans = {host: _certain_spans(seen) for host, seen in by_host.items()}
        for one, other in combinations(sorted(spans), 2):
            for (start, end), (other_start, other_end) in product(spans[one], spans[other]):
                both = _after_splits(history, max(start, other_start))
                if both < min(end, other_end):
                    return f"{one} and {other} had {what} at {both - history.began:.1f} s"
    return ""


def _after_splits(history: History, moment: float) -> float:
    """Returns the first time from `moment` on at which only one host may have the service."""
    for one in [] if history.has_fencing else sorted(history.injections, key=lambda one: one.began):
        may_separate = one.harm in (Harm.HOST, *SPLITS) or one.ended - one.began >= one.tolerated_s
        if may_separate and one.name not in POWER_FAULTS and one.began <= moment < one.ended + MERGE_S:
            moment = one.ended + MERGE_S
    return moment


def _certain_spans(sightings: list[Sighting]) -> list[tuple[float, float]]:
    """The hosts are not read at one instant, so only the time between two sightings on one host is certain."""
    spans: list[tuple[float, float]] = []
    is_open = False
    for one, following in pairwise(sightings):
        is_continuous = one.is_there and following.is_there and following.answered - one.asked <= CONTINUOUS_S
        if is_continuous:
            spans.append((spans.pop()[0] if is_open else one.answered, following.asked))
        is_open = is_continuous
    return spans


def lost(history: History) -> str:
    """An acknowledged write is missing, or a write is stored twice."""
    for acknowledged, stored in history.rows:
        if missing := acknowledged.difference(stored):
            return f"{len(missing)} of {len(acknowledged)} acknowledged rows are missing, from row {min(missing)}"
        if twice := [row for row, count in Counter(stored).items() if count > 1]:
            return f"row {twice[0]} is stored twice"
    return ""


def unserved(history: History) -> str:
    """Clients were not served within the limit, after all faults had ended or while only a dead host remained.
    The waivers below cover the latter."""
    return history.unserved


def slow(history: History) -> str:
    """The round had one fault, and clients were not served for longer than randomlab/bounds.py allows. The bounds
    follow from the defaults of ha, so they do not apply to Pacemaker."""
    if len(history.injections) != 1 or not history.is_ours:
        return ""
    outage_s, allowed_s = history.outage_s(), bound_s(history, history.injections[0])
    if outage_s <= allowed_s:
        return ""
    return f"the outage exceeds {allowed_s:.0f} s, and a host waited for a CPU for {history.starved_s:.1f} s of it"


def unhealthy(history: History) -> str:
    """The cluster did not become HEALTHY within the limit, after all faults had ended."""
    return history.unhealthy


def untrue(history: History) -> str:
    """A host reported HEALTHY through 20 s in which no request was served."""
    for start, end in history.outages():
        since: dict[str, float] = {}
        for host, at, is_healthy in history.statuses:
            if not (is_healthy and start < at < end):
                since.pop(host, None)
            elif at - since.setdefault(host, at) > UNTRUE_S:
                return f"{host} reported HEALTHY for {UNTRUE_S} s of the outage at {start - history.began:.1f} s"
    return ""


def fenced(history: History) -> str:
    """A host was fenced that had no fault, or only one that the cluster must tolerate. After a split of two hosts, only
    the one that did not serve may be fenced."""
    sound = [one for one in history.fencings if not _has_reason(history, one)]
    return ", ".join(f"{one.host} was fenced at {one.at - history.began:.1f} s" for one in sound)


def _has_reason(history: History, fencing: Fencing) -> bool:
    earlier = [one for one in history.injections if one.began <= fencing.at]
    own = [one for one in earlier if fencing.host in one.hosts]
    if any(one.harm is Harm.HOST for one in own):
        return True
    splits = [one for one in own if one.harm in SPLITS]
    if history.size == 2 and not all(_served_before(history, fencing.host, split) for split in splits):
        return True
    # The third host may be unable to relay.
    network_faults = [one for one in earlier if one.harm in (Harm.HOST, *SPLITS) or one.tolerated_s < math.inf]
    if history.size > 2 and len(network_faults) > 1 and any(one.harm is Harm.LINK for one in splits):
        return True
    # Short silences add up, and an outage of the network prolongs them.
    silence = sum((min(one.ended, fencing.at) - one.began) / one.tolerated_s for one in own)
    return silence >= 1 or (bool(splits) and silence > 0)


def _served_before(history: History, host: str, split: Injection) -> bool:
    """Returns whether the host had the service until the split, and nothing was about to take it away."""
    since = split.began - SERVED_S
    seen = [
        one.is_there
        for one in history.sightings
        if one.host == host and one.what in (PRIMARY, SERVICE) and since <= one.asked <= split.began
    ]
    is_leaving = any(
        one.harm in (Harm.SERVICE, Harm.MOVE) and host in one.hosts and one.began <= split.began and one.ended > since
        for one in history.injections
    )
    before = history.server_before
    has_served = all(seen) if seen else before is not None and before.host == host
    return has_served and not is_leaving


def disturbed(history: History) -> str:
    """The service was restarted or moved, although the round had only faults that the cluster must tolerate."""
    faults, before, after = history.injections, history.server_before, history.server_after
    is_tolerable = all(one.harm is Harm.NONE for one in faults)
    if not is_tolerable or sum((one.ended - one.began) / one.tolerated_s for one in faults) >= 1:
        return ""
    if before and after and before != after:
        return f"process {before.pid} on {before.host} was replaced by process {after.pid} on {after.host}"
    return ""


def ignored(history: History) -> str:
    """The only step of the round was a move or a drain of the active host, and the service stayed there."""
    before, after = history.server_before, history.server_after
    if not before or not after or len(history.injections) != 1:
        return ""
    (only,) = history.injections
    if only.harm is Harm.MOVE and before.host in only.hosts and after.host == before.host:
        return f"the service stayed on {before.host} after the {only.name}"
    return ""


def ineffective(history: History) -> str:
    """A step had no effect on a HEALTHY cluster. One that other faults keep from taking effect is repeated, and in the
    end played alone."""
    return ", ".join(history.without_effect)


CHECKERS: tuple[Callable[[History], str], ...] = (
    double,
    lost,
    unserved,
    slow,
    unhealthy,
    untrue,
    fenced,
    disturbed,
    ignored,
    ineffective,
)


def judge(history: History) -> dict[str, str]:
    """Returns the findings by the name of their checker."""
    return {checker.__name__: finding for checker in CHECKERS if (finding := checker(history))}
