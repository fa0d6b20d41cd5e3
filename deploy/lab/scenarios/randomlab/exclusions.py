"""Rounds that are not drawn, because one of their steps could have no effect. A rule returns true for those rounds."""

from collections.abc import Callable

from scenarios.randomlab.faults import FAULTS, Target
from scenarios.randomlab.history import Harm
from scenarios.randomlab.layouts import Layout
from scenarios.randomlab.steps import Step

Rule = Callable[[Layout, list[Step]], bool]


def _has(steps: list[Step], *faults: str) -> bool:
    return any(step.fault in faults for step in steps)


def fault_of_a_dead_host(_: Layout, steps: list[Step]) -> bool:
    """Nothing more can happen to a dead host."""
    return any(
        step.fault == "dead" and step.roles in later.roles and FAULTS[later.fault].target is not Target.ALL
        for index, step in enumerate(steps)
        for later in steps[index + 1 :]
    )


def slow_device_without_fencing(_: Layout, steps: list[Step]) -> bool:
    """The device is slow from its step until the round ends, so only a later step can use it."""
    return any(
        step.fault == "slow-fence" and not any(FAULTS[later.fault].harm is Harm.HOST for later in steps[index:])
        for index, step in enumerate(steps)
    )


def slow_bmc(layout: Layout, steps: list[Step]) -> bool:
    """ipmi_sim answers nothing while it waits for the power switch, so it would be broken instead of slow."""
    return layout.manager.has_bmcs and _has(steps, "slow-fence")


def unused_device(layout: Layout, steps: list[Step]) -> bool:
    """A cluster without fencing does not use the device."""
    return not layout.manager.has_fencing and _has(steps, "slow-fence", "network")


POINTLESS: tuple[Rule, ...] = (fault_of_a_dead_host, slow_device_without_fencing, slow_bmc, unused_device)
