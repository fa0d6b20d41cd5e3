"""Draws the steps of a round. They depend on no earlier round, so a round can be replayed alone."""

from collections.abc import Sequence
from random import Random

from scenarios.randomlab.exclusions import Rule
from scenarios.randomlab.faults import FAULTS, Target
from scenarios.randomlab.layouts import Layout
from scenarios.randomlab.steps import NOW, ROLES, Step

LENGTHS = (1, 2, 2, 2, 3, 3, 3)
LONGEST_GAP_S = 12
ATTEMPTS = 1000


def draw(layout: Layout, seed: int, number: int, faults: Sequence[str], rules: Sequence[Rule]) -> list[Step]:
    """Returns the first draw of these faults that no rule excludes."""
    for attempt in range(ATTEMPTS):
        key = f"{seed}/{number}/{attempt}"
        steps = [_step(layout, f"{key}/{index}", faults) for index in range(Random(key).choice(LENGTHS))]
        steps[0] = steps[0]._replace(gap_s=0)
        if not any(rule(layout, steps) for rule in rules):
            return steps
    raise ValueError("The rules in randomlab/exclusions.py exclude these faults on this layout. Select more faults.")


def _step(layout: Layout, key: str, faults: Sequence[str]) -> Step:
    # A weighted choice in which each fault has its own random number, so that a new fault changes few existing rounds.
    name = min(faults, key=lambda one: Random(f"{key}/{one}").expovariate(FAULTS[one].weight))
    fault, chance, roles = FAULTS[name], Random(key), ROLES[: layout.size]
    # The active host is twice as likely as another.
    chosen = {
        Target.HOST: chance.choice(roles[0] + roles),
        Target.SERVER: chance.choice(roles[0] + roles[: layout.servers]),
        Target.LINK: "".join(chance.sample(roles, 2)),
        Target.ACTIVE: NOW,
        Target.ALL: roles,
    }
    return Step(chance.randint(0, LONGEST_GAP_S), name, chosen[fault.target], chance.randint(*fault.seconds))


def check(layout: Layout, step: Step) -> None:
    """Raises ValueError for a step of a user's plan that cannot be played."""
    if step.fault not in FAULTS:
        raise ValueError(f"There is no fault '{step.fault}'. --help lists the faults.")
    roles = ROLES[: layout.size]
    count = {Target.LINK: 2, Target.ALL: layout.size}.get(FAULTS[step.fault].target, 1)
    if not (len(step.roles) == len(set(step.roles)) == count and set(step.roles) <= set(roles + NOW)):
        raise ValueError(f"The step '{step}' must name {count} of the roles {', '.join(roles + NOW)}.")
