"""A simulated BMC for each Debian host: ipmi_sim on the fencing network, wired to the lab's power switch."""

import subprocess
from contextlib import ExitStack
from pathlib import Path

from labs import LabError, wait

from hosts.debianhosts import STORE
from hosts.sitehosts import Site
from hosts.system import run

PASSWORD = "secret"
# The agent keeps its defaults, but ipmi_sim lacks ipmitool's default cipher.
PARAMETERS = {"username": "admin", "cipher": "3"}
AUTHENTICATION = "none md2 md5 straight"
LAN = """name "{host}"
set_working_mc 0x20
  startlan 1
    addr {address} 623
    priv_limit admin
    allowed_auths_callback {authentication}
    allowed_auths_user {authentication}
    allowed_auths_operator {authentication}
    allowed_auths_admin {authentication}
    guid a123456789abcdefa123456789abcd0{host[1]}
  endlan
  chassis_control "{directory}/chassis"
  user 2 true "admin" "{password}" admin 10 {authentication}
"""
CHIP = "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n"
# ipmi_sim calls this as "get power" or "set power 0|1".
CHASSIS = """#!/bin/sh
ask() {{ printf 'action=%s\\nport={host}\\n' "$1" | {directory}/fence_lab; }}
case "$*" in
  "get power") ask status; case $? in 0) echo power:1;; 2) echo power:0;; *) exit 1;; esac;;
  "set power 0") ask off;;
  "set power 1") ask on;;
  *) exit 1;;
esac
"""


def address_of(host: str) -> str:
    return f"10.89.0.10{host[1]}"


def start_all(site: Site) -> None:
    for host in site.hosts:
        _start(host, STORE / site.prefix, site.client, site.switch.agent, site.cleanup)


def equip(site: Site) -> str:
    """Starts the BMCs of a cluster, stores their password in it, and returns their options of 'ha init'."""
    start_all(site)
    site.shell("d1", "ha secret set fence", f"{PASSWORD}\n")
    parameters = [f"{name}={value}" for name, value in PARAMETERS.items()]
    parameters += [f"{host}:ip={address_of(host)}" for host in site.hosts]
    return " ".join(f"--fence-param {parameter}" for parameter in parameters)


def _start(host: str, store: Path, outside: tuple[str, ...], agent: str, cleanup: ExitStack) -> None:
    """Returns when the host's BMC listens. `outside` runs a command in the namespace of the lab's bridges."""
    directory, address = store / f"bmc-{host}", address_of(host)
    directory.mkdir()
    lan = LAN.format(host=host, address=address, directory=directory, password=PASSWORD, authentication=AUTHENTICATION)
    files = {"lan": lan, "chip": CHIP, "chassis": CHASSIS.format(host=host, directory=directory), "fence_lab": agent}
    for name, text in files.items():
        (directory / name).write_text(text, encoding="utf8")
        (directory / name).chmod(0o700)
    run(*outside, "ip", "address", "add", f"{address}/24", "dev", "manage")
    command = [*outside, "ipmi_sim", "-n", "-c", f"{directory}/lan", "-f", f"{directory}/chip", "-s", str(directory)]
    with (directory / "log").open("wb") as log:
        process = cleanup.enter_context(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log))
    cleanup.callback(process.kill)
    wait(f"the BMC of {host}", lambda: process.poll() is not None or run(*outside, "ss", "-Hlun", f"src {address}"))
    if process.poll() is not None:
        raise LabError(f"ipmi_sim has exited: {(directory / 'log').read_text(encoding='utf8')}")
