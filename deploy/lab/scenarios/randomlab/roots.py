"""The hosts' root file systems, which have the databases and Pacemaker. That of Debian 12 is the manual's."""

import os
import subprocess

from hosts.debianhosts import STORE
from labs import HERE, LabError

PACKAGES_13 = (
    "postgresql,mariadb-server,mariadb-backup,valkey-server,pacemaker,pacemaker-cli-utils,resource-agents,"
    "fence-agents-ipmilan,ipmitool"
)
DIRECTORIES = {12: "bookworm-postgresql-15_*_nftables", 13: f"trixie-{PACKAGES_13.replace(',', '_')}"}


def make(release: int) -> int:
    """Returns the exit code."""
    if release == 12:
        return subprocess.call([f"{HERE}/manual", "root"])
    environment = os.environ | {"HA_DEBIAN_RELEASE": "trixie", "HA_DEBIAN_WITH": PACKAGES_13}
    return subprocess.call([f"{HERE}/debian", "root"], env=environment)


def select(release: int) -> None:
    """Makes deploy/lab/debian use the root of this release, unless HA_DEBIAN_ROOT names another."""
    if not os.environ.setdefault("HA_DEBIAN_ROOT", str(next(STORE.glob(DIRECTORIES[release]), ""))):
        command = f"deploy/lab/random-faults root --debian {release}"
        raise LabError(f"The hosts have no root file system yet. Run '{command}'.")
