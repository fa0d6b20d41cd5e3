"""The longest outage that one fault may cause at default settings.

A bound is the sum of the waits that the fault needs, and of WORK_S. The delay of the fence race is no such wait,
because it protects only a host that can serve."""

from enum import Enum, auto

from scenarios.randomlab.history import History, Injection

LOST_AFTER_S = 8
# Starting or promoting the service, and the client's timeout of 2 s before and after that.
WORK_S = 10
# For a fault that clients should not notice: two requests may time out on a busy machine.
UNNOTICED_S = 5
# A host boots, and its daemon forms a cluster and probes the service.
BOOT_S = 15
# The fence device is asked about a host after 2 s of silence at most.
POWER_STATUS_S = 2
# silence_timeout, the monitor's interval, and the time that a hung server gets to stop.
SILENT_DATABASE_S = 5 + 1 + 2
# Three checks that time out, and the time that nginx's unit waits for a stop.
SILENT_WEB_S = 3 * 3 + 5


class Wait(Enum):
    """What clients have to wait for."""

    NOTHING = auto()
    RESTART = auto()  # The service is started or moved at once.
    POWER_STATUS = auto()  # The fence device reports the host as off.
    FENCING = auto()  # The host is silent for lost-after, and is then fenced.
    CHECK = auto()  # The service is found to be faulty.
    LINK = auto()  # Nothing, unless the link leads to the only replica.
    FAULT = auto()  # The fault ends.
    REJOIN = auto()  # The fault ends, and the hosts find each other again.
    BOOT = auto()  # The hosts have power again, and boot.


WAITS = {
    name: wait
    for wait, names in {
        Wait.NOTHING: "apply slow-fence kill-daemon restart-daemon",
        Wait.RESTART: "reboot kill move drain restart",
        Wait.POWER_STATUS: "cut dead",
        Wait.FENCING: "pause pull isolate deaf mute full-state hung-state stop-daemon",
        Wait.CHECK: "freeze full-root",
        Wait.LINK: "oneway",
        Wait.FAULT: "stun loss",
        Wait.REJOIN: "switch network",
        Wait.BOOT: "blackout",
    }.items()
    for name in names.split()
}


def bound_s(history: History, fault: Injection) -> float:
    """Returns the bound for the sum of a round's outages, if this was its only fault."""
    wait, lasted_s = WAITS[fault.name], fault.ended - fault.began
    # Commits wait for the only replica, so its host matters as much as the primary's.
    has_one_replica = history.is_database and len(history.servers) == 2
    needed = set(history.servers) if has_one_replica else {history.server_before and history.server_before.host}
    if wait is Wait.LINK:
        wait = Wait.FENCING if has_one_replica and needed == set(fault.hosts) else Wait.NOTHING
    if wait is Wait.NOTHING or not needed & set(fault.hosts):
        return UNNOTICED_S
    waits_s = {
        Wait.RESTART: 0,
        Wait.POWER_STATUS: POWER_STATUS_S if history.has_fencing else LOST_AFTER_S,
        Wait.FENCING: LOST_AFTER_S + history.device_s,
        Wait.CHECK: SILENT_DATABASE_S if history.is_database else SILENT_WEB_S,
        Wait.FAULT: lasted_s,
        Wait.REJOIN: lasted_s + LOST_AFTER_S,
        Wait.BOOT: lasted_s + BOOT_S,
    }
    return waits_s[wait] + WORK_S
