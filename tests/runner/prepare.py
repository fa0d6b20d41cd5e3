"""Installs and builds what the tests of a tier need."""

import shutil
from pathlib import Path

from runner import conda
from runner.paths import ARTIFACTS, UNPACKED_PACKAGE
from runner.stage import FAST_JIT, Stage, StageError

LAB = "corosync iproute2 nftables nginx-light openssl procps python3 resource-agents"
DATABASES = "postgresql-15 mariadb-server mariadb-backup redis-server resource-agents-paf"
PACEMAKER = "pacemaker pacemaker-cli-utils"
PATRONI = "patroni etcd-server etcd-client python3-etcd python3-psycopg2"
STORAGE_TIERS = ("full/drbd", "full/shared-disk", "full/scsi")
DEBIAN_PACKAGES = {
    "gate": f"{LAB} {DATABASES} chromium keepalived libpcap0.8",
    "full/model": "spin gcc libc6-dev",
    "full/integration": "iproute2 pacemaker-cli-utils prometheus systemd",
    "full/lab": f"{LAB} curl",
    "full/soak": f"{LAB} curl",
    "full/matrix": LAB,
    "full/pacemaker": f"{LAB} {PACEMAKER} debootstrap",
    "full/fencing": f"{LAB} openipmi ipmitool fence-agents snmpd snmp sbd debootstrap curl e2fsprogs",
    "full/vrrp": f"{LAB} keepalived frr libpcap0.8 socat",
    "full/routed": f"{LAB} frr bird2 knot bind9-dnsutils awscli curl",
    "full/databases": f"{LAB} {DATABASES} {PATRONI} haproxy pgbackrest debootstrap curl",
    "full/packages": f"{LAB} debootstrap ansible-core openssh-client curl apt-utils gnupg",
    "full/manual": f"{LAB} debootstrap curl postgresql-client-15 wrk iperf3",
    **dict.fromkeys(STORAGE_TIERS, f"{LAB} debootstrap qemu-system-x86 qemu-utils openssh-client e2fsprogs"),
    "full/benchmarks": f"{LAB} {DATABASES} {PACEMAKER} {PATRONI} debootstrap",
    "full/rivals": f"{LAB} {DATABASES} {PACEMAKER} {PATRONI}",
}
DEBIAN_RELEASES = {
    "full/fencing": ("bookworm",),
    "full/packages": ("bookworm", "trixie"),
    "full/benchmarks": ("bookworm",),
}


def install(stage: Stage, tier: str) -> None:
    """Needs root. Finishes before the tier's tests start, so that it does not compete with them for the CPU."""
    stage.check("deploy/need", *DEBIAN_PACKAGES[tier].split())
    for release in DEBIAN_RELEASES.get(tier, ()):
        stage.check("deploy/lab/debian", "root", env={"HA_DEBIAN_RELEASE": release})
    if tier == "full/packages":
        stage.check("deploy/lab/fleet", "root")
    if tier == "full/manual":
        stage.check("deploy/lab/manual", "root")
        stage.check("deploy/lab/manual", "guest-root")
    if tier == "full/pacemaker":
        stage.check("deploy/lab/manual", "switching-root")
        stage.check("deploy/lab/manual", "switching-12-root")
    if tier in STORAGE_TIERS:
        stage.check("deploy/lab/kernels", "root")
    if tier == "full/databases":
        stage.check("deploy/lab/manual", "production-root")
        for environment in (conda.MYSQL, *conda.POSTGRES):
            environment.install(stage)


def build(stage: Stage, targets: list[str]) -> None:
    for target in targets:
        stage.check("dotnet", "build", target, "-v", "q", "-nologo", "-clp:NoSummary", env=FAST_JIT)


def package(stage: Stage, prebuilt: Path | None, is_solution_built: bool) -> None:
    """Builds or copies the Debian package and unpacks it, so that the lab runs the program that users get."""
    copy = ARTIFACTS / prebuilt.name if prebuilt else None
    if prebuilt and copy and not (copy.exists() and copy.samefile(prebuilt)):
        stage.check("cp", "--remove-destination", "--", prebuilt, copy)
    for old in ARTIFACTS.glob("ha_*.deb"):
        if old != copy:
            old.unlink()
    shutil.rmtree(UNPACKED_PACKAGE, ignore_errors=True)
    if not prebuilt:
        # The build stage has already run the analyzers over the same sources.
        reuse = {"HA_PACKAGE_REUSES_BUILD": "1"} if is_solution_built else {}
        stage.check("deploy/package", "quick", env={**FAST_JIT, "RunAnalyzers": "false", **reuse})
    built = next(ARTIFACTS.glob("ha_*.deb"), None)
    if built is None:
        raise StageError("deploy/package did not create artifacts/ha_*.deb.")
    if prebuilt:
        stage.check("deploy/pacemaker-tools/build", built.name.split("_")[1])
    stage.check("dpkg-deb", "--extract", built, UNPACKED_PACKAGE)
