"""Lists what a complete run measures."""

from dataclasses import dataclass, replace

SECTIONS = ("service", "pair", "postgresql", "redis", "mariadb", "vrrp", "cost", "large", "random")
BASELINE_SECTIONS = ("service", "postgresql", "redis", "mariadb", "vrrp", "large")
HOST_FAILURES = ("off", "hung")
FAILURES = (*HOST_FAILURES, "killed")
EVENTS = (*FAILURES, "move")
ROUTER_EVENTS = ("host", "daemon", "planned")
RANDOM_SEED = 1
# The layouts of deploy/lab/random-faults. Some have a counterpart that gets the same rounds under Pacemaker.
UNDER_PACEMAKER = {"pair": "pacemaker", "unfenced": "pcmk-unfenced", "trio": "pcmk-trio"}
RANDOM_LAYOUTS = (
    *UNDER_PACEMAKER,
    "ipmi",
    *("pg", "pg-pair", "pg-witness"),
    *("mariadb", "maria-pair", "maria-witness"),
    *("redis", "redis-pair", "redis-witness"),
)


@dataclass(frozen=True)
class Series:
    """The events that one product goes through with one setting."""

    section: str
    product: str
    events: tuple[str, ...]
    # lost-after, corosync's token, Patroni's ttl, Sentinel's down-after or the VRRP interval. 0 means the defaults.
    timeout_ms: int = 0
    # The outages consist of long timeouts, so other such series may run at the same time. Recovery that needs
    # much CPU, as with PAF, takes several times as long beside other labs.
    may_overlap: bool = False

    @property
    def is_ours(self) -> bool:
        return self.product in ("ha", "baseline")

    @property
    def is_compared(self) -> bool:
        """Whether a run with a baseline has this series for both builds."""
        return self.is_ours and self.section in BASELINE_SECTIONS and not self.timeout_ms

    @property
    def setup(self) -> str:
        return f"{self.section}/{self.product}" + (f"-{self.timeout_ms}" if self.timeout_ms else "")

    @property
    def name(self) -> str:
        return f"{self.setup}:{','.join(self.events)}"


SERIES = (
    Series("service", "ha", EVENTS),
    # corosync's consensus timeout is 1.2 times its token timeout, and follows it.
    Series("service", "ha", EVENTS, 2200),
    Series("service", "pacemaker", EVENTS, 1000),
    Series("service", "pacemaker", HOST_FAILURES),
    Series("service", "pacemaker", ("killed", "move")),
    Series("pair", "ha", HOST_FAILURES),
    Series("pair", "pacemaker", HOST_FAILURES),
    # For this section, the number is priority-fencing-delay.
    Series("pair", "pacemaker", HOST_FAILURES, 15000),
    Series("postgresql", "ha", EVENTS),
    # Patroni renews its lease once in each loop, so a pause of ttl minus loop_wait never lets the lease expire.
    Series("postgresql", "ha", ("off", "killed", "move"), 19000),
    Series("postgresql", "patroni", ("killed", "move"), 20000),
    Series("postgresql", "pacemaker", FAILURES),
    Series("postgresql", "pacemaker", ("move",)),
    Series("redis", "ha", FAILURES),
    Series("mariadb", "ha", FAILURES),
    Series("mariadb", "pacemaker", ("killed",)),
    Series("vrrp", "ha", ROUTER_EVENTS),
    Series("vrrp", "keepalived", ROUTER_EVENTS),
    Series("vrrp", "ha", ROUTER_EVENTS, 100),
    Series("vrrp", "keepalived", ROUTER_EVENTS, 100),
    Series("cost", "ha", ("form", "idle")),
    Series("cost", "pacemaker", ("form", "idle")),
    Series("large", "ha", ("scale",)),
    # The longest come first, so that the lanes end at about the same time.
    *(Series("random", "pacemaker", (layout,), may_overlap=True) for layout in UNDER_PACEMAKER),
    *(Series("random", "ha", (layout,), may_overlap=True) for layout in RANDOM_LAYOUTS),
    Series("postgresql", "patroni", EVENTS, may_overlap=True),
    Series("redis", "pacemaker", FAILURES, may_overlap=True),
    Series("redis", "sentinel", FAILURES, may_overlap=True),
    Series("mariadb", "pacemaker", ("off",), may_overlap=True),
    Series("mariadb", "pacemaker", ("hung",), may_overlap=True),
    Series("postgresql", "patroni", HOST_FAILURES, 20000, may_overlap=True),
    Series("redis", "sentinel", FAILURES, 8000, may_overlap=True),
    Series("postgresql", "ha", ("hung",), 19000, may_overlap=True),
)


def select(names: list[str], has_baseline: bool) -> list[Series]:
    """Selects by section or setup. The baseline directly follows the series that it is compared with."""
    planned = []
    for series in SERIES:
        planned.append(series)
        if has_baseline and series.is_compared:
            planned.append(replace(series, product="baseline"))
    for name in names:
        if not any(name in (series.section, series.setup) for series in planned):
            raise ValueError(f"There is no section '{name}'. The sections are {', '.join(SECTIONS)}.")
    return [series for series in planned if not names or series.section in names or series.setup in names]
