"""Describes this machine and the installed products."""

import os
import re
import subprocess
from pathlib import Path

from bench.suite.plan import Series

# Debian's packages, by the section, product or combination that needs them.
PACKAGES = {
    "pacemaker": ("pacemaker", "pacemaker-cli-utils", "corosync", "resource-agents"),
    "postgresql": ("postgresql-15",),
    "postgresql/pacemaker": ("resource-agents-paf",),
    "patroni": ("patroni", "etcd-server", "etcd-client"),
    "redis": ("redis-server",),
    "mariadb": ("mariadb-server", "mariadb-backup"),
    "keepalived": ("keepalived",),
    "pair": ("openipmi",),
    "random/ha": ("openipmi",),
}


def describe() -> str:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text(encoding="utf8"))
    gibibytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    kernel = ".".join(os.uname().release.split(".")[:2])
    return f"{os.cpu_count()} cores ({model[1] if model else os.uname().machine}), {gibibytes:.0f} GiB, Linux {kernel}"


def versions(program: str, baseline: str) -> dict[str, str]:
    """Returns the versions of our builds, and the upstream versions of the installed packages."""
    names = [name for packages in PACKAGES.values() for name in packages]
    listing = _output("dpkg-query", "-Wf", "${db:Status-Status} ${Package} ${source:Upstream-Version}\n", *names)
    found = dict(re.findall(r"(?m)^installed (\S+) (\S+)$", listing))
    for name, directory in (("ha", program), ("baseline", baseline)):
        if directory:
            found[name] = re.sub(r"(\+\w{8})\w+", r"\1", _output(f"{directory}/ha", "--version"))
    return found


def missing(series: Series, installed: dict[str, str]) -> list[str]:
    keys = (series.section, series.product, f"{series.section}/{series.product}")
    return [name for key in keys for name in PACKAGES.get(key, ()) if name not in installed]


def ticks() -> tuple[int, int]:
    """Returns the idle time and the total time of all cores since the boot."""
    counts = [int(word) for word in Path("/proc/stat").read_text(encoding="utf8").split()[1:9]]
    return counts[3] + counts[4], sum(counts)


def busy_percent(since: tuple[int, int]) -> float:
    idle, total = ticks()
    return 100 - 100 * (idle - since[0]) / max(1, total - since[1])


def _output(*command: str) -> str:
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout.strip()
