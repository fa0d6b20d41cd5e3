"""Fills page.template with the results of one run."""

from collections.abc import Iterable, Sequence
from pathlib import Path
from statistics import mean
from string import Template

from scenarios.randomlab.layouts import LAYOUTS

from bench.suite.baseline import compared_runs
from bench.suite.large import STEP_LIMIT_SECONDS
from bench.suite.plan import RANDOM_LAYOUTS, RANDOM_SEED, UNDER_PACEMAKER
from bench.suite.results import Cell, Results, Settings
from bench.suite.summary import describe, ratio

# A label, our setup and the peer's setup, without the section.
Pairing = tuple[str, str, str]

HOST_EVENTS = {"off": "Host powered off", "hung": "Host hung"}
SERVICE_EVENTS = {"killed": "Service killed", "move": "Planned move"}
DATABASE_EVENTS = {"killed": "Server killed", **HOST_EVENTS}
ROUTER_EVENTS = {"host": "Host lost", "daemon": "Daemon killed", "planned": "Planned move"}
PACEMAKER = ("Pacemaker, defaults (both 8 s)", "ha", "pacemaker")
SERVICE = (PACEMAKER, ("Pacemaker, both 2.2 s", "ha-2200", "pacemaker-1000"))
PAIR = (("Pacemaker, defaults", "ha", "pacemaker"), ("Pacemaker, with a delay of 15 s", "ha", "pacemaker-15000"))
POSTGRESQL = (("Patroni, defaults", "ha", "patroni"), ("Patroni, both 19 s", "ha-19000", "patroni-20000"), PACEMAKER)
REDIS = (("Sentinel, defaults", "ha", "sentinel"), ("Sentinel, both 8 s", "ha", "sentinel-8000"), PACEMAKER)
ROUTER = (("keepalived, defaults", "ha", "keepalived"), ("keepalived, both 100 ms", "ha-100", "keepalived-100"))
COSTS = (
    ("CPU seconds to form the cluster, all hosts", "form", "cpu_s"),
    ("Idle node, % of a core", "idle", "cpu_percent"),
    ("Idle node, resident MB", "idle", "resident_mb"),
    ("Idle node, proportional MB", "idle", "proportional_mb"),
)
LARGE_STEPS = (
    ("Boot until all nodes are online", "form_s", "form_cpu_s"),
    ("Start of all resources", "start_s", "start_cpu_s"),
    ("Recovery of a powered-off host's resources", "recover_s", "recover_cpu_s"),
    ("Of that, after the fencing", "after_fencing_s", ""),
    ("`ha status`", "ha_status_s", ""),
)
PEERS = {
    "pacemaker": "Pacemaker",
    "corosync": "corosync",
    "resource-agents-paf": "PAF",
    "patroni": "Patroni",
    "etcd-server": "etcd",
    "keepalived": "keepalived",
}
SERVERS = {"postgresql-15": "PostgreSQL", "redis-server": "Redis and Sentinel", "mariadb-server": "MariaDB"}


def render(results: Results) -> str:
    return Template(Path(__file__).with_suffix(".template").read_text(encoding="utf8")).substitute(
        vars(results.settings),
        date=results.date,
        version=results.settings.versions["ha"],
        peers=_versions(results, PEERS),
        servers=_versions(results, SERVERS),
        runs=_runs(results.settings),
        overlap=_overlap(results),
        host_failure=_comparison(results, "service", HOST_EVENTS, SERVICE),
        after_fencing=_comparison(results, "service", HOST_EVENTS, SERVICE[1:], "after_fencing_s"),
        pair=_comparison(results, "pair", HOST_EVENTS, PAIR),
        service=_comparison(results, "service", SERVICE_EVENTS, SERVICE),
        postgresql=_comparison(results, "postgresql", DATABASE_EVENTS | {"move": "Switchover"}, POSTGRESQL),
        mariadb=_comparison(results, "mariadb", DATABASE_EVENTS, [PACEMAKER]),
        redis=_comparison(results, "redis", DATABASE_EVENTS, REDIS),
        vrrp=_comparison(results, "vrrp", ROUTER_EVENTS, ROUTER),
        cost=_costs(results),
        large=_large(results.cell("large/ha", "scale")),
        step_limit=STEP_LIMIT_SECONDS,
        random=_random(results),
        seed=RANDOM_SEED,
    )


def _versions(results: Results, names: dict[str, str]) -> str:
    return ", ".join(f"{name} {results.settings.versions.get(key, '(not installed)')}" for key, name in names.items())


def _runs(settings: Settings) -> str:
    compared = compared_runs(settings)
    return f"{settings.runs} runs" + (f" ({compared} for HaCluster's defaults)" if compared != settings.runs else "")


def _overlap(results: Results) -> str:
    loads = [load for cell in results.cells.values() if cell.has_overlapped for load in cell.values("busy_percent")]
    if not loads:
        return "Only one cluster ran at a time."
    return (
        f"† marks clusters that mostly wait for timeouts. Up to {results.settings.lanes} of them ran at once, and the "
        f"cores were {mean(loads):.0f} % busy,\n  which can lengthen the work after a timeout. All others ran alone."
    )


def _comparison(
    results: Results, section: str, events: dict[str, str], pairings: Sequence[Pairing], figure: str = "outage_s"
) -> str:
    has_writes = section in ("postgresql", "mariadb", "redis")
    rows = []
    for event, title in events.items():
        for index, (label, *setups) in enumerate(pairings):
            ours, peer = (results.cell(f"{section}/{setup}", event) for setup in setups)
            lost = [f"{_total(ours, 'lost')} / {_total(peer, 'lost')}"] if has_writes else []
            rows.append(["" if index else title, label, *_pair(ours, peer, figure), *lost])
    return _table(["Event", "Comparison"], ["HaCluster", "Peer", "Ratio", *(["Lost"] if has_writes else [])], rows)


def _total(cell: Cell, figure: str) -> str:
    """A failed run may have had lost writes or wrong rounds that were not counted."""
    total = sum(cell.values(figure))
    return f"{total:,.0f}" if total or (cell.runs and not cell.error) else "?"


def _pair(ours: Cell, peer: Cell, figure: str) -> list[str]:
    return [describe(ours, figure), describe(peer, figure), ratio(peer, ours, figure)]


def _costs(results: Results) -> str:
    rows = (
        [title, *_pair(results.cell("cost/ha", event), results.cell("cost/pacemaker", event), figure)]
        for title, event, figure in COSTS
    )
    return _table(["Cost"], ["HaCluster", "Pacemaker with corosync", "Ratio"], rows)


def _large(cell: Cell) -> str:
    rows = ([title, describe(cell, time), describe(cell, cpu) if cpu else ""] for title, time, cpu in LARGE_STEPS)
    return _table(["Step"], ["Seconds", "CPU seconds"], rows)


def _random(results: Results) -> str:
    rows = []
    for layout in RANDOM_LAYOUTS:
        ours, peer = (results.cell(f"random/{product}", layout) for product in ("ha", "pacemaker"))
        if layout in UNDER_PACEMAKER:
            figures = [*_pair(ours, peer, "outage_s"), f"{_total(ours, 'wrong')} / {_total(peer, 'wrong')}"]
        else:
            figures = [describe(ours, "outage_s"), "", "", _total(ours, "wrong")]
        rows.append([LAYOUTS[layout].description, str(LAYOUTS[layout].debian), *figures])
    return _table(["Layout", "Debian"], ["HaCluster", "Pacemaker", "Ratio", "Wrong rounds"], rows)


def _table(labels: list[str], figures: list[str], rows: Iterable[list[str]]) -> str:
    rule = ["---"] * len(labels) + ["---:"] * len(figures)
    return "\n".join(f"| {' | '.join(row)} |" for row in (labels + figures, rule, *rows))
