"""Prints what the calls of switching-calls.list have changed, without the IDs that each manager chooses itself."""

import subprocess
from pathlib import Path
from xml.etree import ElementTree

NAMED = ("primitive", "group", "clone")
SETTINGS = ("batch-limit", "maintenance-mode", "priority", "t-rack")


def read(*command: str) -> ElementTree.Element:
    return ElementTree.fromstring(subprocess.check_output(command))


def describe(element: ElementTree.Element) -> str:
    ignored = () if element.tag in NAMED else ("id", "end")
    values = sorted((name, "0s" if value == "0" else value) for name, value in element.items() if name not in ignored)
    children = [describe(child) for child in element if len(child) or set(child.keys()) - {"id"}]
    members = [child.get("id") for child in element.findall("primitive")]
    return f"{element.tag} {values} {members} {sorted(children)}".replace("\\", "")


configuration = read("cibadmin", "--query")[0]
status = read("crm_mon", "--output-as=xml", "--inactive")
lines = [describe(one) for one in configuration.findall("resources/*") if one.attrib["id"].startswith("t-")]
lines += [one.attrib["id"] for one in configuration.findall("constraints/*")]
lines += [describe(one) for one in configuration.iter("nvpair") if one.get("name") in SETTINGS]
lines += [
    f"{one.get('id')} {one.get('role')} {one.get('managed')} {[node.get('name') for node in one]}"
    for one in status.iter("resource")
    if "stonith" not in one.attrib["resource_agent"]
]
lines += [f"{one.get('name')} standby={one.get('standby')}" for one in status.findall("nodes/*")]
lines += [f"{one.get('id')} {one.get('fail-count')}" for one in status.iterfind(".//resource_history[@fail-count]")]
lines += [path.name for path in Path("/run/resource-agents").glob("Dummy-*")]
print(*sorted(lines), sep="\n")
