"""Pacemaker from its packages, on any kind of hosts: its tools, and the XML of its configuration."""

from collections.abc import Mapping
from contextlib import suppress
from xml.etree import ElementTree

from labs import Lab, LabError, wait

from drivers import Seen

Values = Mapping[str, object]
NONE: Values = {}
IS_IDLE = 'dc=$(timeout 10 crmadmin -Dq 2>&1) && timeout 10 crmadmin -S "$dc" 2>&1 | grep -q S_IDLE'


def attributes(tag: str, owner: str, values: Values) -> str:
    pairs = (f'<nvpair id="{owner}-{tag}-{key}" name="{key}" value="{value}"/>' for key, value in values.items())
    return f'<{tag} id="{owner}-{tag}">{"".join(pairs)}</{tag}>' if values else ""


def operation(name: str, interval: str = "0s", **more: str) -> Values:
    return {"name": name, "interval": interval} | {key: value for key, value in more.items() if value}


def primitive(name: str, agent: str, *operations: Values, params: Values = NONE, meta: Values = NONE) -> str:
    """`agent` is CLASS:TYPE or CLASS:PROVIDER:TYPE."""
    kind, *provider, program = agent.split(":")
    element = ElementTree.Element("operations")
    for one in operations:
        fields = {key: str(value) for key, value in one.items()}
        ElementTree.SubElement(element, "op", fields, id=f"{name}-{one['name']}-{one['interval']}")
    of_provider = "".join(f' provider="{one}"' for one in provider)
    return (
        f'<primitive id="{name}" class="{kind}"{of_provider} type="{program}">'
        f"{attributes('meta_attributes', name, meta)}{attributes('instance_attributes', name, params)}"
        f"{ElementTree.tostring(element, encoding='unicode') if operations else ''}</primitive>"
    )


def virtual_ip(address: str, **params: object) -> str:
    return primitive("vip", "ocf:heartbeat:IPaddr2", operation("monitor", "10s"), params={"ip": address, **params})


class Pacemaker:
    """A query for the status may take `limit_s`, or any time if that is 0."""

    name = "pacemaker"
    daemons: tuple[str, ...] = ("pacemakerd", "/pacemaker/pacemaker-")

    def __init__(self, lab: Lab, limit_s: int = 0) -> None:
        self.lab, self.limit = lab, ("timeout", str(limit_s)) if limit_s else ()

    def view(self, host: str) -> ElementTree.Element | None:
        with suppress(LabError, ElementTree.ParseError):
            return ElementTree.fromstring(self.lab.on(host, *self.limit, "crm_mon", "-1r", "--output-as=xml"))
        return None

    def is_formed(self) -> bool:
        view = self.view(self.lab.hosts[0])
        if view is None or view.find("summary/current_dc[@with_quorum='true']") is None:
            return False
        return len(view.findall("nodes/node[@online='true']")) == len(self.lab.hosts)

    def has_all_nodes(self, view: ElementTree.Element) -> bool:
        """Returns whether every host is online, and can run resources."""
        usable = "nodes/node[@online='true'][@pending='false'][@standby='false'][@unclean='false']"
        return len(view.findall("nodes/node")) == len(view.findall(usable)) == len(self.lab.hosts)

    def is_idle(self, host: str, further_test: str = "true") -> bool:
        script = f"{IS_IDLE} && {further_test}"
        return self.lab.run(self.lab.enter, host[1:], "sh", "-c", script, check=False).returncode == 0

    def set(self, scope: str, values: Values) -> None:
        for key, value in values.items():
            self.lab.on(self.lab.hosts[0], "crm_attribute", "-t", scope, "-n", key, "-v", str(value))

    def replace(self, scope: str, text: str) -> None:
        xml = f"<{scope}>{text}</{scope}>"
        self.lab.on(self.lab.hosts[0], "cibadmin", "--replace", "-o", scope, "--xml-pipe", given=xml)

    def replace_resources(self, resources: str) -> None:
        """Adds the lab's power switch to them."""
        power = primitive("power", "stonith:fence_lab", params={"pcmk_host_list": " ".join(self.lab.hosts)})
        self.replace("resources", power + resources)

    def configure(self, resources: str = "") -> None:
        """The default is what web.conf has. With a load-threshold, Pacemaker would react to the load of all hosts."""
        wait("a coordinator", self.is_formed, every=0.3)
        options = {"stonith-enabled": "true", "no-quorum-policy": "stop", "load-threshold": "0%"}
        self.replace("crm_config", attributes("cluster_property_set", "options", options))
        self.set("rsc_defaults", {"resource-stickiness": 100, "migration-threshold": 3, "failure-timeout": 600})
        web = primitive("web", "ocf:lab:web", operation("monitor", "1s", timeout="5s"))
        self.replace_resources(resources or f'<group id="www">{self.address()}{web}</group>')

    def address(self) -> str:
        return virtual_ip(self.lab.address, cidr_netmask=24, nic="eth0")

    def seen(self) -> Seen | None:
        for host in self.lab.living():
            view = self.view(host)
            if view is None or not self.has_all_nodes(view) or view.findall("resources//resource[@failed='true']"):
                continue
            dc = view.find("summary/current_dc[@name]")
            web = view.find("resources//resource[@id='web'][@active='true']/node")
            if dc is not None and web is not None and self.is_idle(host):
                return Seen(web.attrib["name"], dc.attrib["name"])
        return None

    def drain(self, by: str, host: str) -> None:
        self.lab.on(by, "crm_attribute", "-N", host, "-n", "standby", "-v", "on", "-l", "forever")

    def undrain(self, by: str, host: str) -> None:
        self.lab.on(by, "crm_attribute", "-N", host, "-n", "standby", "-D", "-l", "forever")

    def move(self, by: str, host: str, resource: str = "www", *options: str) -> None:
        self.lab.on(by, "crm_resource", "--move", "-r", resource, *options, "-N", host)

    def unmove(self, by: str, resource: str = "www", check: bool = True) -> None:
        self.lab.on(by, "crm_resource", "--clear", "-r", resource, check=check)

    def cleanup(self, by: str, resource: str = "web", check: bool = True) -> None:
        self.lab.on(by, "crm_resource", "--cleanup", "-r", resource, check=check)

    def show(self, host: str) -> str:
        return self.lab.on(host, "crm_mon", "-1", check=False)
