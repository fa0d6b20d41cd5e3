"""A cluster at default settings that runs nginx on a virtual IP."""

from contextlib import ExitStack

from hosts import bmc
from hosts.pghosts import run
from hosts.sitehosts import LIMIT_S, VIRTUAL_IP, Site
from labs import LabError, wait


class Cluster(Site):
    """Its fence devices are BMCs, or the power switch itself."""

    def __init__(self, name: str, size: int, has_bmcs: bool, cleanup: ExitStack) -> None:
        super().__init__(name, size, cleanup)
        self.has_bmcs = has_bmcs

    def set_up(self) -> None:
        """Follows the tutorial, and changes no setting."""
        self.debian("install")
        self.form()
        fencing = bmc.equip(self) if self.has_bmcs else "--fence fence_lab"
        self.on("d1", f"ha init service --unit nginx --address {VIRTUAL_IP} {fencing}")
        self.on("d1", f"ha apply --wait={LIMIT_S}s")
        self.settled_active()

    def serving(self) -> str:
        """Returns the host that answers a client at the virtual IP, or an empty string."""
        try:
            return run(*self.outside, "curl", "-sf", "--noproxy", "*", "-m", "1", f"http://{VIRTUAL_IP}/").strip()
        except LabError:
            return ""

    def settled_active(self) -> str:
        """Waits until every node reports a HEALTHY cluster with nothing to do, and returns the host that serves."""

        def active() -> str:
            statuses = (self.get(host, "status") for host in self.hosts)
            is_settled = all((one.get("state"), one.get("transition")) == ("HEALTHY", "settled") for one in statuses)
            return self.serving() if is_settled and self.are_online() else ""

        return wait("a HEALTHY cluster that serves", active, every=0.5, limit=LIMIT_S)
