"""Commands, processes and network namespaces of this machine."""

import ctypes
import os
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
