"""Runs the steps of a sequence on a lab of ha or of Pacemaker, and returns the agent calls that each caused."""

import time
from abc import ABC, abstractmethod
from pathlib import Path

from labs import Lab, LabError, read, wait
from scenarios.generated import NODES, Cluster, Step, Unit

from drivers.pacemaker import Pacemaker, attributes, operation, primitive

TOKEN_MS = 10000
# A crash is detected by a monitor, so its interval determines the length of a run. Each role needs its own.
MONITORS = {"Started": {"": 1000}, "promotable": {"Unpromoted": 1000, "Promoted": 900}}


def monitors(unit: Unit) -> dict[str, int]:
    return MONITORS.get(unit.kind, MONITORS["Started"])


def scores(unit: Unit) -> dict[str, str]:
    """A clone prefers no node. Otherwise Pacemaker 2.1.5 swaps its instances between nodes, sometimes without end."""
    factor = 0 if unit.kind in ("clone", "promotable") else 1
    return {node: "-INFINITY" if node == unit.banned else str(score * factor) for node, score in unit.scores.items()}


def is_promotable(cluster: Cluster, name: str) -> bool:
    return any(unit.name == name and unit.kind == "promotable" for unit in cluster.units)


class Recorded(ABC):
    """A lab whose resources all use the agent `recorder`."""

    def __init__(self, prefix: str, stack: str) -> None:
        self.lab = Lab(prefix, stack)
        self.shared = Path(self.lab.folder, "recorder")
        self.scored: set[str] = set()

    def up(self) -> None:
        self.lab.up(len(NODES), TOKEN_MS)
        self.shared.mkdir()
        wait("three online nodes", self.is_formed, every=0.5, limit=120)
        self.apply(Cluster())

    def calls(self) -> list[str]:
        return read(str(self.shared / "calls")).splitlines()

    def run(self, step: Step) -> list[str]:
        before = len(self.calls())
        if step.fails:
            (self.shared / f"fail-{step.fails}").touch()
        if step.kind in ("apply", "clear"):
            self.set_promotion_scores(step.cluster)
            self.apply(step.cluster)
        if step.kind == "crash":
            self.crash(step.subject, before)
        elif step.kind == "cleanup":
            self.cleanup(step.subject)
        elif step.subject and step.kind != "apply":
            self.standby(step.subject, step.kind == "drain")
        try:
            wait(f"an idle cluster after '{step.text}'", self.is_idle, every=0.2)
        except LabError as error:
            raise LabError(
                "\n".join([f"{self.lab.stack}: {error}", str(step.cluster), *self.calls()[before:][-20:]])
            ) from error
        (self.shared / f"fail-{step.fails}").unlink(missing_ok=True)
        return self.calls()[before:]

    def set_promotion_scores(self, cluster: Cluster) -> None:
        """They are set in advance, so that a promotion does not depend on which instance starts first."""
        for unit in cluster.units:
            if unit.kind == "promotable" and unit.name not in self.scored:
                self.scored.add(unit.name)
                self.attribute(
                    f"master-{unit.members[0].name}",
                    {node: score * 1000000 // 4096 for node, score in unit.scores.items()},
                )

    def crash(self, resource: str, before: int) -> None:
        """Crashes the promoted instance if there is one, or else the first active one."""
        active = sorted((read(str(path)), path) for path in self.shared.glob(f"{resource}.n?") if read(str(path)))
        if active:
            max(active, key=lambda one: one[0])[1].write_text("")
            wait(
                f"the recovery of {resource}",
                lambda: any(call.startswith(f"{resource} ") for call in self.calls()[before:]),
            )

    def attribute(self, name: str, values: dict[str, int]) -> None:
        for node, value in values.items():
            self.tool("crm_attribute", "-N", node, "-n", name, "-v", str(value), "-l", "forever")

    @abstractmethod
    def tool(self, name: str, *words: str) -> None: ...

    @abstractmethod
    def apply(self, cluster: Cluster) -> None: ...

    @abstractmethod
    def standby(self, node: str, is_on: bool) -> None: ...

    @abstractmethod
    def cleanup(self, resource: str) -> None: ...

    @abstractmethod
    def is_formed(self) -> bool: ...

    @abstractmethod
    def is_idle(self) -> bool: ...


class RecordedHa(Recorded):
    def tool(self, name: str, *words: str) -> None:
        self.lab.on("n1", f"/run/ha/tools/{name}", *words)

    def apply(self, cluster: Cluster) -> None:
        # Pacemaker has no back-off after repeated failures.
        lines = ["cluster { name = lab, properties { fencing-enabled = false } }", "rsc-defaults.flapping-window = 0"]
        lines.append("cluster.properties.confirm-removals = false")
        lines += [f"nodes.{node}.id = {node[1:]}" for node in NODES]
        for unit in cluster.units:
            for member in unit.members:
                lines.append(f'resources.{member.name}.agent = "ocf:lab:recorder"')
                lines += [f"resources.{member.name}.params.{name} = {value}" for name, value in member.params.items()]
                lines += [
                    f"resources.{member.name}.op.every{interval} {{ name = monitor, interval = {interval}ms"
                    + (f", role = {role} }}" if role else " }")
                    for role, interval in monitors(unit).items()
                ]
            names = ", ".join(member.name for member in unit.members)
            section = {"group": "groups", "clone": "clones", "promotable": "clones"}.get(unit.kind, "resources")
            lines += {
                "groups": [f"groups.{unit.name}.members = [{names}]"],
                "clones": [f"clones.{unit.name}.of = {names}"],
            }.get(section, [])
            lines += [f"{section}.{unit.name}.meta.{name} = {value}" for name, value in unit.meta.items()]
            lines += [
                f"constraints.location.{unit.name}-{node} {{ rsc = {unit.name}, node = {node}, score = {score} }}"
                for node, score in scores(unit).items()
            ]
        for first, then in cluster.orders:
            action = ", first-action = promote, then-action = start" if is_promotable(cluster, first) else ""
            lines.append(f"constraints.order.{first}-then-{then} {{ first = {first}, then = {then}{action} }}")
        for first, then in cluster.colocations:
            role = ", with-rsc-role = Promoted" if is_promotable(cluster, first) else ""
            lines.append(
                f"constraints.colocation.{then}-with-{first} "
                f"{{ rsc = {then}, with-rsc = {first}, score = INFINITY{role} }}"
            )
        self.lab.on("n1", self.lab.program, "apply", "--quiet", self.lab.put("n1", "cluster.conf", "\n".join(lines)))

    def standby(self, node: str, is_on: bool) -> None:
        self.lab.on("n1", self.lab.program, "node", "drain" if is_on else "undrain", node, "--yes")

    def cleanup(self, resource: str) -> None:
        self.lab.on("n1", self.lab.program, "cleanup", resource, "--yes")

    def is_formed(self) -> bool:
        status = self.lab.status("n1")
        return bool(status and status["coordinator"] and status["nodesOnline"] == len(NODES))

    def is_idle(self) -> bool:
        return all((self.lab.status(node) or {}).get("transition") == "settled" for node in NODES)


class RecordedPacemaker(Recorded):
    def __init__(self, prefix: str, stack: str) -> None:
        super().__init__(prefix, stack)
        self.pacemaker = Pacemaker(self.lab)

    def run(self, step: Step) -> list[str]:
        """Pacemaker orders the results of different nodes by their time in whole seconds. If a resource migrates back
        within the second in which a migration failed, Pacemaker considers it active on both nodes and restarts it."""
        last = int(time.time())
        wait("the next second", lambda: int(time.time()) > last, every=0.05)
        return super().run(step)

    def tool(self, name: str, *words: str) -> None:
        self.lab.on("n1", name, *words)

    def apply(self, cluster: Cluster) -> None:
        resources, constraints = "", ""
        for unit in cluster.units:
            tag = {"group": "group", "clone": "clone", "promotable": "clone"}.get(unit.kind)
            checks = [operation("monitor", f"{interval}ms", role=role) for role, interval in monitors(unit).items()]
            members = "".join(
                primitive(member.name, "ocf:lab:recorder", *checks, params=member.params, meta={} if tag else unit.meta)
                for member in unit.members
            )
            meta = attributes("meta_attributes", unit.name, unit.meta)
            resources += f'<{tag} id="{unit.name}">{meta}{members}</{tag}>' if tag else members
            constraints += "".join(
                f'<rsc_location id="{unit.name}-{node}" rsc="{unit.name}" node="{node}" score="{score}"/>'
                for node, score in scores(unit).items()
            )
        for first, then in cluster.orders:
            action = ' first-action="promote" then-action="start"' if is_promotable(cluster, first) else ""
            constraints += f'<rsc_order id="{first}-then-{then}" first="{first}" then="{then}"{action}/>'
        for first, then in cluster.colocations:
            role = ' with-rsc-role="Promoted"' if is_promotable(cluster, first) else ""
            constraints += (
                f'<rsc_colocation id="{then}-with-{first}" rsc="{then}" with-rsc="{first}" score="INFINITY"{role}/>'
            )
        # A promotion can need a second transition. A real agent would trigger it by setting its promotion score.
        options = {"stonith-enabled": "false", "load-threshold": "0%", "cluster-recheck-interval": "3s"}
        nodes = self.lab.on("n1", "cibadmin", "--query", "-o", "nodes")
        self.pacemaker.replace(
            "configuration",
            f"<crm_config>{attributes('cluster_property_set', 'options', options)}</crm_config>{nodes}"
            f"<resources>{resources}</resources><constraints>{constraints}</constraints>",
        )

    def standby(self, node: str, is_on: bool) -> None:
        (self.pacemaker.drain if is_on else self.pacemaker.undrain)("n1", node)

    def cleanup(self, resource: str) -> None:
        # Like `ha cleanup RESOURCE`, this probes the resource again even if it has not failed.
        self.tool("crm_resource", "--refresh", "--force", "-r", resource)

    def is_formed(self) -> bool:
        return self.pacemaker.is_formed() and self.is_idle()

    def is_idle(self) -> bool:
        """The controller may not have received the change yet, so the scheduler must have nothing to do either."""
        return self.pacemaker.is_idle("n1", 'crm_simulate -LQ -G /run/graph && ! grep -q "<synapse" /run/graph')
