"""Generates the clusters and the sequences of changes and failures that `sequences` runs. A seed determines both."""

import copy
import random
from dataclasses import dataclass, field

NODES = ("n1", "n2", "n3")
CHANGES = ("target-role", "fixed", "live", "ban", "unban", "prefer", "remove", "add", "order")


@dataclass
class Primitive:
    name: str
    params: dict[str, str] = field(default_factory=lambda: {"fixed": "0", "live": "0"})


@dataclass
class Unit:
    """A top-level resource. Its scores differ for all nodes, so that no placement depends on how ties are broken."""

    name: str
    kind: str
    members: list[Primitive]
    scores: dict[str, int]
    meta: dict[str, str]
    banned: str = ""


@dataclass
class Cluster:
    """Constraints are pairs of unit names. The second unit depends on the first."""

    units: list[Unit] = field(default_factory=list)
    orders: list[tuple[str, str]] = field(default_factory=list)
    colocations: list[tuple[str, str]] = field(default_factory=list)


@dataclass
class Step:
    """Applies `cluster`, or acts on the node or resource `subject`. `fails` names an agent call that fails once."""

    kind: str
    cluster: Cluster
    subject: str = ""
    fails: str = ""
    text: str = ""


def new_unit(name: str, number: int, rng: random.Random) -> Unit:
    kind = rng.choice(["primitive", "primitive", "migratable", "group", "group", "clone", "promotable"])
    names = [f"{name}m{index}" for index in range(rng.randint(2, 3))] if kind == "group" else [f"{name}m"]
    meta = {"migratable": {"allow-migrate": "true"}, "promotable": {"promotable": "true"}}.get(kind, {})
    # Each unit has its own power of four, so that the sums for colocated units differ too.
    scores = {node: rank * 4**number for rank, node in enumerate(rng.sample(NODES, 3), 1)}
    meta["resource-stickiness"] = rng.choice(["0", "100000"])
    return Unit(
        names[0] if kind in ("primitive", "migratable") else name, kind, [Primitive(one) for one in names], scores, meta
    )


def first_cluster(seed: int, rng: random.Random) -> Cluster:
    cluster = Cluster([new_unit(f"s{seed}u{number}", number, rng) for number in range(rng.randint(2, 4))])
    for index, then in enumerate(cluster.units[1:], 1):
        first = rng.choice(cluster.units[:index])
        if rng.random() < 0.6:
            cluster.orders.append((first.name, then.name))
        if rng.random() < 0.5 and then.kind not in ("clone", "promotable"):
            cluster.colocations.append((first.name, then.name))
    return cluster


def change(cluster: Cluster, what: str, name: str, number: int, rng: random.Random) -> str:
    """Modifies the cluster, and returns a description."""
    unit = rng.choice(cluster.units)
    member = rng.choice(unit.members)
    if what == "target-role":
        unit.meta[what] = "Started" if unit.meta.get(what) == "Stopped" else "Stopped"
    elif what in member.params:
        member.params[what] = str(number)
        return f"{what} of {member.name}"
    elif what in ("ban", "unban"):
        unit.banned = rng.choice(NODES) if what == "ban" else ""
    elif what == "prefer":
        unit.scores = dict(zip(rng.sample(NODES, 3), unit.scores.values(), strict=True))
    elif what == "add" or len(cluster.units) == 1:
        cluster.units.append(new_unit(name, 4, rng))
        return f"add {name}"
    elif what == "remove":
        cluster.units.remove(unit)
        cluster.orders = [pair for pair in cluster.orders if unit.name not in pair]
        cluster.colocations = [pair for pair in cluster.colocations if unit.name not in pair]
    else:
        first, then = sorted(rng.sample(range(len(cluster.units)), 2))
        cluster.orders = sorted({*cluster.orders, (cluster.units[first].name, cluster.units[then].name)})
    return f"{what} {unit.name}"


def generate(seed: int, length: int) -> list[Step]:
    rng = random.Random(seed)
    cluster = first_cluster(seed, rng)
    steps, drained = [Step("apply", cluster, text="create")], ""
    for number in range(1, length + 1):
        kind = rng.choice(["apply", "apply", "apply", "drain", "drain", "crash", "crash", "cleanup"])
        subject = rng.choice(rng.choice(cluster.units).members).name
        single = [
            member.name for unit in cluster.units if unit.kind not in ("clone", "promotable") for member in unit.members
        ]
        action = rng.choice(["start", "start", "migrate_to", "migrate_from"])
        fails = f"{action}-{rng.choice(single)}" if single and rng.random() < 0.3 else ""
        text = f"{kind} {subject}"
        if kind == "apply":
            cluster = copy.deepcopy(cluster)
            text = change(cluster, rng.choice(CHANGES), f"s{seed}v{number}", number, rng)
        elif kind == "drain":
            kind, subject, drained = ("undrain", drained, "") if drained else ("drain", node := rng.choice(NODES), node)
            text = f"{kind} {subject}"
        steps.append(Step(kind, cluster, subject, fails, text + (f", and {fails} fails" if fails else "")))
    return [*steps, Step("clear", Cluster(), drained, text="remove all")]
