"""Commands, processes and network namespaces of this machine."""

import ctypes
import os
import re
import subprocess
from pathlib import Path

from labs import ROOT, LabError

CLONE_NEWNET = 0x40000000


def run(*words: str | Path, given: str = "", cwd: Path | None = None) -> str:
    result = subprocess.run(words, input=given, capture_output=True, text=True, check=False, cwd=cwd)
    if result.returncode != 0:
        raise LabError(f"{' '.join(map(str, words))}: {result.stdout}{result.stderr}")
    return result.stdout


def enter_network(name: str) -> None:
    """Moves this thread, and the threads and processes that it starts, to a network namespace."""
    with Path("/run/netns", name).open("rb") as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise LabError(f"cannot enter the network namespace {name}: {os.strerror(ctypes.get_errno())}")


def built_package() -> Path | None:
    """Returns the newest package for this machine in artifacts/."""
    architecture = run("dpkg", "--print-architecture").strip()
    return max(Path(ROOT).glob(f"artifacts/ha_*_{architecture}.deb"), key=os.path.getmtime, default=None)


def chosen_package() -> Path | None:
    return Path(named) if (named := os.environ.get("HA_PACKAGE")) else built_package()


def cpu_seconds(pid: int) -> tuple[float, float]:
    """Returns the CPU time of a process, and that of its children that have ended."""
    fields = Path(f"/proc/{pid}/stat").read_text(encoding="utf8").rpartition(") ")[2].split()[11:15]
    user, system, children_user, children_system = (int(one) / os.sysconf("SC_CLK_TCK") for one in fields)
    return user + system, children_user + children_system


def hosts_cpu_seconds(prefix: str) -> float:
    """Returns the CPU time of all hosts of deploy/lab/lab, or 0 if they have no cgroups."""
    roots = (Path("/sys/fs/cgroup"), Path("/sys/fs/cgroup/unified"))
    files = [file for root in roots for file in root.glob(f"{prefix}-lab-*/cpu.stat")]
    return sum(int(file.read_text(encoding="utf8").split()[1]) for file in files) / 1e6


def megabytes(pid: int, kind: str) -> float:
    """`kind` is Rss or Pss."""
    text = Path(f"/proc/{pid}/smaps_rollup").read_text(encoding="utf8")
    return sum(map(int, re.findall(rf"(?m)^{kind}:\s+(\d+) kB", text))) / 1024
