"""A cluster at default settings that runs nginx on a virtual IP."""

from contextlib import ExitStack

from hosts import bmc
from hosts.debianhosts import LIMIT_S, VIRTUAL_IP
from hosts.sitehosts import Site
from labs import wait


class Cluster(Site):
    """Its fence devices are BMCs, or the power switch itself."""

    def __init__(self, name: str, size: int, has_bmcs: bool, cleanup: ExitStack) -> None:
        super().__init__(name, size, cleanup)
        self.has_bmcs = has_bmcs

    def set_up(self) -> None:
        """Follows the tutorial, and changes no setting."""
        if self.has_bmcs:
            self.add_gateway()
        self.debian("install")
        self.form()
        fencing = bmc.equip(self) if self.has_bmcs else "--fence fence_lab"
        self.shell("d1", f"ha init service --unit nginx --address {VIRTUAL_IP} {fencing}")
        self.shell("d1", f"ha apply --wait={LIMIT_S}s")
        self.settled_active()

    def settled_active(self) -> str:
        """Waits until every node reports a HEALTHY cluster with nothing to do, and returns the host that serves."""

        def active() -> str:
            return self.serving() if self.is_healthy() and self.are_online() else ""

        return wait("a HEALTHY cluster that serves", active, every=0.5, limit=LIMIT_S)
