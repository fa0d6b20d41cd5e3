"""Rounds that are not drawn. A rule returns true for the rounds that it excludes. No checker makes an exception."""

import math
from collections.abc import Callable
from itertools import accumulate

from randomlab.faults import FAULTS
from randomlab.history import Harm
from randomlab.layouts import Layout
from randomlab.steps import Step

Rule = Callable[[Layout, list[Step]], bool]
FENCED_WITHIN_S = 8


def _has(steps: list[Step], *faults: str) -> bool:
    return any(step.fault in faults for step in steps)


def _beside_dead_host(steps: list[Step]) -> list[Step]:
    """Returns the other steps of a round with a dead host, except those that cannot affect a server."""
    others = [step for step in steps if step.fault not in ("dead", "apply", "slow-fence")]
    return others if _has(steps, "dead") else []


def two_dead_hosts(_: Layout, steps: list[Step]) -> bool:
    """No layout has a majority without two of its hosts."""
    return sum(step.fault == "dead" for step in steps) > 1


def slow_device_without_fencing(_: Layout, steps: list[Step]) -> bool:
    """The device is slow from its step until the round ends, so only a later step can use it."""
    return any(
        step.fault == "slow-fence" and not any(FAULTS[later.fault].harm is Harm.HOST for later in steps[index:])
        for index, step in enumerate(steps)
    )


def dead_host_with_the_last_writes(layout: Layout, steps: list[Step]) -> bool:
    """After a second fault, a dead host may be the only one known to have every write. It is then right to promote no
    server until that host returns (docs/databases.md, "Recover when no server is promoted")."""
    return layout.service.is_database and bool(_beside_dead_host(steps))


def three_failures_of_the_service(_: Layout, steps: list[Step]) -> bool:
    """They reach the migration-threshold of 'ha init', which bans the service from a host for 10 minutes."""
    return sum(step.fault in ("kill", "freeze") for step in steps) >= 3


def last_host_without_proof(layout: Layout, steps: list[Step]) -> bool:
    """The last host of two is right to wait for its peer if it starts before it has fenced that peer, because its own
    log may be outdated (docs/fencing.md, "Two nodes")."""
    begins = list(accumulate(step.gap_s for step in steps))
    died_at = next((at for at, step in zip(begins, steps, strict=True) if step.fault == "dead"), math.inf)
    is_prompt = layout.manager.has_fencing and not _has(steps, "slow-fence")
    fenced_at = died_at + FENCED_WITHIN_S if is_prompt else math.inf
    others = _beside_dead_host(steps)
    return layout.size == 2 and any(
        step in others and at < fenced_at and FAULTS[step.fault].harm is not Harm.SERVICE
        for at, step in zip(begins, steps, strict=True)
    )


def unused_device(layout: Layout, steps: list[Step]) -> bool:
    """A cluster without fencing does not use the device."""
    return not layout.manager.has_fencing and _has(steps, "slow-fence", "network")


# The cluster is right not to recover from these rounds, or they try nothing.
POINTLESS: tuple[Rule, ...] = (
    two_dead_hosts,
    slow_device_without_fencing,
    dead_host_with_the_last_writes,
    three_failures_of_the_service,
    last_host_without_proof,
    unused_device,
)
# The cluster is known to be wrong in these rounds. --known-issues draws them too. Delete a rule with its fix.
KNOWN_ISSUES: tuple[Rule, ...] = ()
