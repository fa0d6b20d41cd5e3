"""Moves routed addresses between subnets behind an FRR router, with the manual's configuration on the hosts."""

import re
import shutil
import time
from datetime import datetime

from hosts.subnets import ADDRESS, SUBNET, Subnets, documented
from labs import LabError, wait

V4, V6, ANYCAST = "192.0.2.100", "2001:db8::100", "192.0.2.53"
RESOURCES = f"""resources.vip6 = ${{resources.vip}} {{ params.ip = "{V6}" }}
groups.www.members = [vip, vip6]
"""
CLONE = f"""resources.anycast = ${{resources.vip}} {{ params {{ ip = {ANYCAST}, lease = 15s }} }}
clones.everywhere.of = anycast
"""
ROUTER = """router bgp 65000
 no bgp ebgp-requires-policy
 no bgp default ipv4-unicast
 neighbor four peer-group
 neighbor four remote-as 65010
 neighbor four bfd
 neighbor six peer-group
 neighbor six remote-as 65010
 neighbor six bfd
 bgp listen range 10.0.0.0/8 peer-group four
 bgp listen range fd00::/16 peer-group six
 address-family ipv4 unicast
  neighbor four activate
 exit-address-family
 address-family ipv6 unicast
  neighbor six activate
 exit-address-family
"""
START = {
    "frr": """install -d -o frr -g frr /run/frr
        for name in zebra bfdd bgpd; do /usr/lib/frr/$name -d -P 0 -f /dev/null; done; vtysh -f routing.conf""",
    "bird": "mkdir -p /run/bird; bird -c routing.conf",
}


class BgpRun:
    def __init__(self, subnets: Subnets, daemon: str) -> None:
        self.net, self.lab, self.daemon = subnets, subnets.lab, daemon

    def run(self) -> None:
        self.start()
        self.move()
        self.fail("a killed host", "kill")
        self.fail("a cut", "cut")
        self.restart_ha()
        self.lose_routing_daemon()
        self.lose_export()
        self.block_updates()
        self.lose_router()
        self.restart_without_router()
        self.flap()
        self.anycast()

    def start(self) -> None:
        directory = self.net.directory
        shutil.chown(directory, "frr", "frr")
        for name in ("zebra", "bfdd", "bgpd"):
            self.net.start_on_router(
                f"{name}.log",
                f"/usr/lib/frr/{name}",
                "-P",
                "0",
                "-f",
                "/dev/null",
                "--vty_socket",
                str(directory),
                "-z",
                f"{directory}/zserv.api",
                "-i",
                f"{directory}/{name}.pid",
                *(["--bfdctl", f"{directory}/bfdd.sock"] if name == "bfdd" else []),
            )
            wait(f"the router's {name}", (directory / f"{name}.vty").exists)
        (directory / "frr.conf").write_text(ROUTER)
        self.vtysh("-f", f"{directory}/frr.conf")
        self.net.start_on_router("routes", "ip", "-ts", "monitor", "route")
        for host, subnet in SUBNET.items():
            text = documented("route-map" if self.daemon == "frr" else "protocol device")
            # Without BFD, the route of a failed host stays for minutes, so only the MED can move the traffic.
            text = re.sub(r"(?m)^ (neighbor .* bfd|timers bgp .*)\n", "", text) if self.daemon == "frr" else text
            text = text.replace("10.1.0.1 ", f"10.{subnet}.0.1 ").replace("fd00:1::1", f"fd00:{subnet}::1")
            text = text.replace("10.1.0.11", ADDRESS[host])
            self.lab.put(host, "routing.conf", text)
            self.lab.put(host, "routing", f"#!/bin/sh\ncd {self.lab.folder}/{host}\n{START[self.daemon]}\n", "755")
        self.net.boot("./routing > log/routing.log 2>&1")
        self.net.apply(documented("announce = bgp") + RESOURCES)
        self.expect("the start")
        self.net.expect_state("n1", "HEALTHY")
        self.wait_for_sessions()
        if "HA21" in (warnings := self.net.apply(documented("announce = bgp") + RESOURCES)):
            raise LabError(f"the manual's configuration causes a warning:\n{warnings}")

    def vtysh(self, *words: str) -> str:
        return self.net.on_router("vtysh", "--vty_socket", str(self.net.directory), *words)

    def accept_peers(self, accepts: bool) -> None:
        """FRR's "bgp shutdown" would not do, because it lets the peers of a listen range connect again."""
        ranges = [("" if accepts else "no ") + line.strip() for line in ROUTER.splitlines() if "listen range" in line]
        self.vtysh(*(word for line in ("configure", "router bgp 65000", *ranges) for word in ("-c", line)))

    def holder(self, asked: str = "n1", other_than: str = "") -> str:
        return wait("a holder", lambda: [host for host in self.net.holders(asked, "www") if host != other_than])[0]

    def expect(self, what: str, asked: str = "n1", other_than: str = "") -> str:
        holder = self.holder(asked, other_than)
        for address in (V4, V6):
            self.net.expect(what, address, {holder})
        print(f"{self.daemon}: after {what}, all traffic is on {holder}", flush=True)
        return holder

    def move(self) -> None:
        for target in ("n3", "n2"):
            self.net.ha("n1", "move", "www", "--to", target, "--yes", "--wait")
            if self.expect("a move") != target:
                raise LabError(f"the address did not move to {target}")

    def fail(self, what: str, command: str) -> None:
        lost, since = self.holder(), time.time()
        asked = next(host for host in SUBNET if host != lost)
        self.lab.run(command, lost[1])
        holder = self.expect(what, asked, lost)
        fenced = self.lab.power_acts(since)
        if [act["target"] for act in fenced] != [lost]:
            raise LabError(f"only {lost} should have been fenced: {fenced}")
        routes = (self.net.directory / "routes").read_text()
        changed = re.findall(rf"(?m)^\[(\S+)\] {V4} .*via {ADDRESS[holder]} ", routes)
        if changed:
            delay = datetime.fromisoformat(changed[-1]).timestamp() - fenced[0]["to"]
            print(f"{self.daemon}: the router's route changed {delay * 1000:.0f} ms after the fencing", flush=True)
        self.lab.run("heal", lost[1])
        self.lab.run("power", lost[1], "on")
        self.net.expect_state(lost, "HEALTHY")
        self.wait_for_sessions()

    def attribute(self, host: str, name: str) -> list[str]:
        query = ("/run/ha/tools/crm_attribute", "-N", host, "-n", name, "-l", "reboot", "-G", "-q")
        return list(self.lab.on("n1", *query, check=False).split())

    def wait_for_sessions(self) -> None:
        def is_ready(host: str) -> bool:
            return self.attribute(host, "vip-bgp") == ["ipv4", "ipv6"]

        wait("stable BGP sessions on all hosts", lambda: all(is_ready(host) for host in SUBNET), every=1)

    def restart_ha(self) -> None:
        holder = self.holder()
        before = self.metrics(holder)
        self.lab.kill(holder, "ha run")
        self.net.expect_state(holder, "HEALTHY")
        self.wait_for_sessions()
        if self.expect("a restart of ha") != holder or self.metrics(holder) != before or len(before) != len((V4, V6)):
            raise LabError(f"a restart of ha changed the addresses on {holder}: {before}")

    def metrics(self, host: str) -> list[str]:
        return re.findall(r"metric \d+", self.lab.on(host, "ip", "addr", "show", "ha0"))

    def lose_routing_daemon(self) -> None:
        lost = self.holder()
        for name in ("/usr/lib/frr/",) if self.daemon == "frr" else ("bird -c",):
            self.lab.kill(lost, name)
        self.net.expect_state(lost, "DOWN")
        self.expect("the loss of the routing daemon", other_than=lost)
        self.net.expect_state(lost, "DEGRADED")
        if "neither FRR's bgpd nor BIRD answers" not in (status := self.net.ha(lost, "status")):
            raise LabError(f"the status does not name the cause:\n{status}")
        self.lab.on(lost, "sh", "-c", f"{self.lab.folder}/{lost}/routing > /dev/null 2>&1")
        self.wait_for_sessions()
        self.net.ha("n1", "cleanup", "www", "--yes")
        self.net.expect_state("n1", "HEALTHY")

    def export(self, host: str, is_on: bool) -> None:
        if self.daemon == "frr":
            line = "redistribute connected route-map from-ha" if is_on else "no redistribute connected"
            commands = ("configure", "router bgp 65010", "address-family ipv4 unicast", line)
            self.lab.on(host, "vtysh", *(word for command in commands for word in ("-c", command)))
        else:
            self.lab.on(host, "birdc", "enable" if is_on else "disable", "direct1")

    def lose_export(self) -> None:
        """The holder keeps its sessions, but no longer advertises the address."""
        lost, began = self.holder(), time.monotonic()
        self.export(lost, False)
        self.expect("the loss of the export", other_than=lost)
        print(f"{self.daemon}: that took {time.monotonic() - began:.0f} s", flush=True)
        self.export(lost, True)
        self.net.ha("n1", "cleanup", "www", "--yes")
        self.net.expect_state("n1", "HEALTHY")

    def block_updates(self) -> None:
        """The sessions of the move's target stay established, but its messages do not reach the router."""
        holder = self.holder()
        blocked = next(host for host in SUBNET if host != holder)
        rules = "type filter hook output priority 0; tcp dport 179 drop; tcp sport 179 drop;"
        self.lab.on(blocked, "nft", f"table inet block {{ chain out {{ {rules} }}; }}")
        self.net.ha("n1", "move", "www", "--to", blocked, "--yes")
        wait("a report of the stall", lambda: "are not acknowledged" in self.net.ha("n1", "status"), every=1)
        self.expect("a move to a node with blocked BGP", other_than=blocked)
        self.lab.on(blocked, "nft", "delete table inet block")
        self.wait_for_sessions()
        self.net.ha("n1", "cleanup", "www", "--yes")
        self.net.expect_state("n1", "HEALTHY")

    def lose_router(self) -> None:
        """The outage lasts twice as long as the agent waits before a failover."""
        holder = self.holder()
        before = self.metrics(holder)
        self.accept_peers(False)
        self.net.expect_state("n1", "DOWN")
        end = time.monotonic() + 20
        wait("the end of the outage", lambda: time.monotonic() > end or self.metrics(holder) != before, every=1)
        self.accept_peers(True)
        self.net.expect_state("n1", "HEALTHY")
        self.wait_for_sessions()
        if self.expect("an outage of the router's BGP") != holder or self.metrics(holder) != before:
            raise LabError("an outage of the router's BGP restarted the address")

    def restart_without_router(self) -> None:
        """A start that failed would move the group from node to node."""
        self.accept_peers(False)
        self.net.expect_state("n1", "DOWN")
        wait("no sessions", lambda: all("ipv4" in self.attribute(host, "vip-bgp-down") for host in SUBNET), every=1)
        self.net.ha("n1", "stop", "www", "--yes", "--wait")
        self.net.ha("n1", "start", "www", "--yes")
        wait("a start without a route", lambda: "is not advertised" in self.net.ha("n1", "status"), every=1)
        self.accept_peers(True)
        self.net.expect_state("n1", "HEALTHY")
        self.wait_for_sessions()
        self.expect("a start during an outage of the router's BGP")
        if "failed" in (status := self.net.ha("n1", "status")).replace("counts as failed", ""):
            raise LabError(f"a start has failed:\n{status}")

    def flap(self) -> None:
        """The holder advertises the address for 3 s of every 10 s. No single loss is long enough for a failover."""
        lost, began = self.holder(), time.monotonic()

        def has_moved() -> bool:
            self.export(lost, int(time.monotonic() - began) % 10 in range(7, 10))
            return any(self.metrics(host) for host in SUBNET if host != lost)

        wait("a failover from a flapping holder", has_moved, every=0.5)
        self.expect("repeated losses of the route", other_than=lost)
        if f"vip on {lost} is advertised again" not in (events := self.net.ha("n1", "events")):
            raise LabError(f"the events do not show the losses:\n{events}")
        self.export(lost, True)
        self.net.ha("n1", "cleanup", "www", "--yes")
        self.net.expect_state("n1", "HEALTHY")

    def anycast(self) -> None:
        self.net.apply(documented("announce = bgp") + RESOURCES + CLONE)
        self.net.expect("the start of a clone", ANYCAST, set(SUBNET))
        self.net.ha("n1", "node", "drain", "n2", "--yes")
        self.net.expect("a drain", ANYCAST, {"n1", "n3"})
        print(f"{self.daemon}: anycast reaches every node that runs the clone", flush=True)
