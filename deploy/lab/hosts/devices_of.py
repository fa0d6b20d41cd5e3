"""How a cluster file names the devices of the lab. Used by fencing."""
ADDRESS = "10.77.0.250"
# What each device needs beside its targets; HOST and NUMBER are the node's.
BOARD = (f"board fence_ipmilan ip = {ADDRESS}, ipport = 1623NUMBER, lanplus = true, cipher = 3, username = admin, password = secret, "
         "disable_timeout = false, power_wait = 0, login_timeout = 10, power_timeout = 4, pcmk_reboot_timeout = 12, pcmk_reboot_retries = 1")
SLOW_BOARD = BOARD.replace("power_timeout = 4", "power_timeout = 30, shell_timeout = 30").replace("timeout = 12", "timeout = 60")
# It is given up soon, for the next level's sake.
HASTY_BOARD = BOARD.replace("power_timeout = 4", "power_timeout = 2")
REDFISH = (f"redfish fence_redfish ip = {ADDRESS}, ipport = 10443, ssl_insecure = true, username = admin, password = secret, "
           "systems_uri = /redfish/v1/Systems/HOST")
STRIP = f"strip fence_apc_snmp ip = {ADDRESS}, community = private, pcmk_host_map = \"HOST:NUMBER\""
DISK = "disk fence_sbd devices = DISK"
LABEL = {"board": "fence_ipmilan", "redfish": "fence_redfish", "strip": "fence_apc_snmp", "disk": "fence_sbd"}


def configuration(hosts, levels, disk):
    """A cluster file with the devices of these levels for each host."""
    lines = ["cluster { name = lab, properties { no-quorum-policy = stop, fencing-enabled = true } }"]
    lines += ["cluster.properties.confirm-removals = false", "nodes {"]
    lines += [f"  {host} {{ id = {host[1:]}, addresses = [10.77.0.1{host[1:]}] }}" for host in hosts]
    lines += ["}", "fencing {"]
    for host in hosts:
        for device in (device for level in levels for device in level):
            name, agent, parameters = device.split(" ", 2)
            values = parameters.replace("NUMBER", host[1:]).replace("HOST", host).replace("DISK", disk)
            values = values.replace("/redfish/v1/Systems/" + host, f'"/redfish/v1/Systems/{host}"')
            lines.append(f"  {name}-{host} {{ agent = {agent}, targets = [{host}], params {{ {values} }} }}")
    lines.append("}")
    named = ", ".join(
        f"{host} = [" + ", ".join("[" + ", ".join(f"{device.split(' ', 1)[0]}-{host}" for device in level) + "]" for level in levels) + "]"
        for host in hosts)
    return "\n".join(lines) + f"\nfencing-levels {{ {named} }}\n"
