"""Installs and builds what the tests of an area need."""

import os
import re
import shutil
from collections.abc import Callable, Iterable
from pathlib import Path

from runner import conda
from runner.paths import ARTIFACTS, TESTS, UNPACKED_PACKAGE
from runner.stage import FAST_JIT, Stage, StageError
from runner.tiers import LAB_PROJECT, Suite

Work = Callable[[Stage], None]

LAB = "corosync iproute2 nftables nginx-light openssl procps python3 resource-agents"
DATABASES = "postgresql-15 mariadb-server mariadb-backup redis-server resource-agents-paf"
PACEMAKER = "pacemaker pacemaker-cli-utils"
PATRONI = "patroni etcd-server etcd-client python3-etcd python3-psycopg2"
STORAGE_AREAS = ("drbd", "shared-disk", "scsi")
EMULATION = f"{LAB} debootstrap qemu-system-x86 qemu-utils openssh-client e2fsprogs curl"
DEBIAN_PACKAGES = {
    "gate": f"{LAB} {DATABASES} chromium keepalived libpcap0.8",
    "model": "spin gcc libc6-dev",
    "integration": "iproute2 pacemaker-cli-utils prometheus prometheus-alertmanager systemd",
    "lab": f"{LAB} curl",
    "scenarios": f"{LAB} {DATABASES} curl prometheus",
    "soak": f"{LAB} curl",
    "matrix": LAB,
    "random": f"{LAB} debootstrap curl e2fsprogs openipmi",
    "pacemaker": f"{LAB} {PACEMAKER} debootstrap",
    "pacemaker2": f"{LAB} debootstrap",
    "fencing": f"{LAB} openipmi ipmitool fence-agents snmpd snmp sbd debootstrap curl e2fsprogs",
    "vrrp": f"{LAB} keepalived frr libpcap0.8 socat",
    "routed": f"{LAB} frr bird2 knot bind9-dnsutils awscli curl",
    "databases": f"{LAB} {DATABASES} {PATRONI} haproxy pgbackrest debootstrap curl",
    "packages": f"{LAB} debootstrap ansible-core openssh-client curl apt-utils gnupg postgresql-client-15",
    "manual": f"{LAB} debootstrap curl postgresql-client-15",
    "witness": f"{LAB} debootstrap curl postgresql-client-15",
    "balancers": f"{LAB} debootstrap curl socat wrk",
    "guests": f"{LAB} debootstrap curl",
    "enterprise": f"{LAB} debootstrap curl postgresql-client-15",
    **dict.fromkeys((*STORAGE_AREAS, "selinux"), EMULATION),
    "benchmarks": f"{LAB} {DATABASES} {PACEMAKER} {PATRONI} debootstrap curl wrk iperf3",
    "rivals": f"{LAB} {DATABASES} {PACEMAKER} {PATRONI}",
}
# The commands that make the root file systems of each area's Debian hosts.
DEBIAN_12, DEBIAN_13 = (f"env HA_DEBIAN_RELEASE={name} deploy/lab/debian root" for name in ("bookworm", "trixie"))
ROOTS = {
    "random": ("deploy/lab/random-faults root", "deploy/lab/random-faults root --debian 13"),
    "enterprise": ("deploy/lab/enterprise root",),
    "pacemaker": ("deploy/lab/manual switching-root",),
    "pacemaker2": ("deploy/lab/manual switching-12-root",),
    "fencing": (DEBIAN_12, "deploy/lab/manual root"),
    "databases": ("deploy/lab/manual production-root", "deploy/lab/manual root"),
    "packages": (DEBIAN_12, DEBIAN_13, "deploy/lab/fleet root", "deploy/lab/rpms root", "deploy/lab/manual root"),
    "selinux": ("env HA_LAB_SELINUX=1 deploy/lab/kernels root",),
    **dict.fromkeys(("manual", "witness", "balancers"), ("deploy/lab/manual root",)),
    "guests": ("deploy/lab/manual guest-root", "deploy/lab/manual libvirt-root"),
    **dict.fromkeys(STORAGE_AREAS, ("deploy/lab/kernels root",)),
    "benchmarks": (DEBIAN_12,),
}
# The constants of ReleasedBuild.cs that name the releases which an area upgrades from.
RELEASES = {area: ["Commit"] for area in ("lab", "databases", "witness", "guests", "drbd")}


def debian_packages(areas: Iterable[str]) -> list[str]:
    return sorted({package for area in areas for package in DEBIAN_PACKAGES.get(area, "").split()})


def steps_for(suite: Suite) -> dict[str, Work]:
    """The preparations that need root, by name. Each does nothing if its result exists."""
    if suite.project != LAB_PROJECT and suite.area == "integration":
        return {"MinIO from conda-forge": conda.MINIO.install}
    if suite.project != LAB_PROJECT:
        return {"database servers from conda-forge": _install_databases} if suite.area == "databases" else {}
    steps = {command.removeprefix("env "): _command(*command.split()) for command in ROOTS.get(suite.area, ())}
    if suite.area in ("witness", "drbd"):
        steps["MinIO from conda-forge"] = conda.MINIO.install
    if suite.area == "packages":
        steps["glibc 2.28 from conda-forge"] = conda.OLD_LIBRARIES.install
    for commit in map(_release, RELEASES.get(suite.area, [])):
        steps[f"build of release {commit}"] = _release_build(commit)
    return steps


def build(stage: Stage, targets: list[str]) -> None:
    for target in targets:
        stage.check("dotnet", "build", target, "-v", "q", "-nologo", "-clp:NoSummary", env=FAST_JIT)


def package(stage: Stage, prebuilt: Path | None) -> None:
    """Builds or copies the Debian package and unpacks it, so that the lab runs the program that users get."""
    copy = ARTIFACTS / prebuilt.name if prebuilt else None
    if prebuilt and copy and not (copy.exists() and copy.samefile(prebuilt)):
        stage.check("cp", "--remove-destination", "--", prebuilt, copy)
    for old in ARTIFACTS.glob("ha_*.deb"):
        if old != copy:
            old.unlink()
    shutil.rmtree(UNPACKED_PACKAGE, ignore_errors=True)
    if not prebuilt:
        # The build of the lab's tests has compiled the libraries, and has run the analyzers over the same sources.
        reuse = {"HA_PACKAGE_REUSES_BUILD": "1", "RunAnalyzers": "false"}
        stage.check("deploy/package", "quick", env={**FAST_JIT, **reuse})
    built = next(ARTIFACTS.glob("ha_*.deb"), None)
    if built is None:
        raise StageError("deploy/package did not create artifacts/ha_*.deb.")
    if prebuilt:
        stage.check("deploy/pacemaker-tools/build", built.name.split("_")[1])
    stage.check("dpkg-deb", "--extract", built, UNPACKED_PACKAGE)


def _command(*words: str) -> Work:
    return lambda stage: stage.check(*words)


def _install_databases(stage: Stage) -> None:
    for environment in (conda.MYSQL, *conda.POSTGRES):
        environment.install(stage)


def _release(constant: str) -> str:
    source = (TESTS / LAB_PROJECT / "ReleasedBuild.cs").read_text(encoding="utf8")
    return str(re.findall(rf'const string {constant} = "(\w+)"', source)[0])


def _release_build(commit: str) -> Work:
    def work(stage: Stage) -> None:
        directory = Path(os.environ.get("HA_RELEASED_BUILDS") or ARTIFACTS / "released", commit)
        # Without the commit, the tests that need it say so themselves, and the area's other tests still run.
        if stage.run("git", "cat-file", "-e", f"{commit}^{{commit}}")[0] == 0:
            stage.check("tests/Ha.Lab.Tests/mixed/build-release", commit, directory, env=FAST_JIT)

    return work
