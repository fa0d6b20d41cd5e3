"""A lab from Python: its command, its folders, and what its kernels and its power switch say. Used by faults, durable and
idle."""
import http.client
import json
import os
import re
import signal
import socket
import subprocess
import sys
import time
from contextlib import closing

from hosts.listeners import listens

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
PROGRAM = os.environ.get("HA_PROGRAM", os.path.join(ROOT, "artifacts/ha"))
ADDRESS = "10.77.0.100"
LIMIT = 60
# The options of `lab cut`.
CUTS = {"cut": [], "deaf": ["--in"], "mute": ["--out"], "cable": ["--cable"]}
# What carries the clusters of ha: `lab --engine` says it.
EMBEDDED = os.environ.get("HA_LAB_ENGINE") == "embedded"
# lost-after or corosync's token in milliseconds, for tools that work with any value. The tests set the engine's default,
# because several labs share the CPU then.
TOKEN = int(os.environ.get("HA_LAB_TOKEN", "1000"))
# A run that is told to end takes its lab down, as after Ctrl-C.
signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
signal.signal(signal.SIGINT, lambda *_: sys.exit(130))


class LabError(Exception):
    """Something that was waited for did not come, or a command of the lab failed."""


def wait(what, condition, every=0.1, limit=LIMIT):
    """Waits for a state; gives what the condition gives."""
    end = time.monotonic() + limit
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > end:
            raise LabError(f"waited {limit} s for {what}")
        time.sleep(every)


def example(hosts):
    """The lab's cluster file, deploy/lab/web.conf, for so many hosts: it names three."""
    text = read(os.path.join(ROOT, "deploy/lab/web.conf"))
    nodes = "".join(f"  {host} {{ id = {host[1:]}, addresses = [10.77.0.1{host[1:]}] }}\n" for host in hosts)
    text = re.sub(r"(?m)^( *n\d \{.*\n)+", nodes, text)
    return text.replace("[n1, n2, n3]", f"[{', '.join(hosts)}]")


def read(path):
    try:
        with open(path, encoding="utf8", errors="replace") as file:
            return file.read()
    except OSError:
        return ""


class NodeConnection(http.client.HTTPConnection):
    """To the interface of the program on a host, from outside of it: no process is started to look at a status."""

    def __init__(self, init, timeout):
        super().__init__("ha", timeout=timeout)
        self.path = f"/proc/{init}/root/run/ha/api.sock"

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self.path)


class Lab:
    """One lab, by its prefix."""
    program, network, address = os.path.join(PROGRAM, "ha"), "10.77.0.1", ADDRESS
    # The lab's command that enters a host, and how long a command may take.
    enter, command_limit_s = "shell", 120

    def __init__(self, prefix, stack="ha"):
        if not re.fullmatch("[a-z]{1,4}", prefix):
            print("lab: a prefix has 1 to 4 small letters", file=sys.stderr)
            sys.exit(64)
        self.prefix = prefix
        self.stack = stack
        self.folder = os.path.join(os.environ.get("HA_LAB_ROOT", "/tmp"), f"ha-lab-{prefix}")
        self.word = [os.path.join(HERE, "lab"), "--prefix", prefix]
        self.hosts = []

    def run(self, *words, check=True, timeout=0, given=None):
        timeout = self.command_limit_s if timeout == 0 else timeout
        try:
            result = subprocess.run(
                [*self.word, *words], capture_output=True, text=True, check=False, timeout=timeout,
                input=given, stdin=subprocess.DEVNULL if given is None else None)
        except subprocess.TimeoutExpired as error:
            raise LabError(f"lab {' '.join(words)}: no end after {timeout} s") from error
        if check and result.returncode != 0:
            raise LabError(f"lab {' '.join(words)}: {result.stdout}{result.stderr}")
        return result

    def up(self, count, token):
        self.down()
        self.run("up", str(count), "--token", str(token), "--stack", self.stack)
        self.hosts = [f"n{number}" for number in range(1, count + 1)]

    def down(self):
        self.run("down")

    def on(self, host, *words, **how):
        return self.run(self.enter, host[1:], *words, **how).stdout

    def put(self, host, path, text, mode="644"):
        """A file on a host; its path there, which is one of the lab's own folder."""
        return self.write(f"{host}/{os.path.basename(path)}", text, mode)

    def write(self, name, text, mode="644"):
        """A file in the lab's own folder; its path."""
        path = os.path.join(self.folder, name)
        with open(path, "w", encoding="utf8") as file:
            file.write(text)
        os.chmod(path, int(mode, 8))
        return path

    def init(self, host):
        """The host's first process, as this machine numbers it; 0 when the host is off."""
        text = read(os.path.join(self.folder, host, "init")).strip()
        return int(text) if text and os.path.isdir(f"/proc/{text}") else 0

    def living(self):
        return [host for host in self.hosts if self.init(host)]

    def others(self, host):
        return [one for one in self.hosts if one != host]

    def nodes(self):
        """The content of the section "nodes" of a cluster file."""
        return ", ".join(f"{host} {{ id = {host[1:]}, addresses = [{self.network}{host[1:]}] }}" for host in self.hosts)

    def restart(self, host, check=True):
        self.run("power", host[1:], "off", check=check)
        self.run("power", host[1:], "on", check=check)

    def status(self, host, timeout=3):
        """What `ha status --json` prints on a host; nothing when its program does not answer."""
        answer = self.get(host, "status", timeout)
        return answer if answer and "state" in answer else None

    def get(self, host, path, timeout=3, post=None):
        """What the program on a host answers at its interface; nothing when it does not."""
        try:
            with closing(NodeConnection(self.init(host), timeout)) as connection:
                connection.request("POST" if post else "GET", f"/v1/{path}", post and json.dumps(post))
                return json.load(connection.getresponse())
        except (OSError, http.client.HTTPException, ValueError):
            return None

    def processes(self, host):
        """(number on this machine, number on the host, command line) of everything that runs on a host."""
        init = self.init(host)
        if not init:
            return []
        space = os.readlink(f"/proc/{init}/ns/pid")
        found = []
        for name in os.listdir("/proc"):
            try:
                if name.isdigit() and os.readlink(f"/proc/{name}/ns/pid") == space:
                    line = read(f"/proc/{name}/cmdline").replace("\0", " ").strip()
                    inner = re.search(r"^NSpid:.*\s(\d+)$", read(f"/proc/{name}/status"), re.M)
                    if inner and line:
                        found.append((int(name), inner[1], line))
            except OSError:
                pass
        return found

    def pids(self, host, *words):
        """Processes of a host whose command line has all these words, as this machine numbers them."""
        return [number for number, _, line in self.processes(host) if all(word in line for word in words)]

    def kill(self, host, *words, sent=signal.SIGKILL):
        """Ends processes of a host at once, or sends them another signal."""
        for number in self.pids(host, *words):
            try:
                os.kill(number, sent)
            except OSError:
                pass

    def holders(self, what, address=""):
        """The hosts that have the address, or the server's socket, as their kernels say."""
        return [host for host in self.hosts if self.has(host, what, address)]

    def has(self, host, what, address=""):
        pid = self.init(host)
        return pid and (f"|-- {address or self.address}\n" in read(f"/proc/{pid}/net/fib_trie") if what == "address"
                        else listens(pid, 80))

    def watch(self, name, seconds=LIMIT * 3):
        """Starts the probe or the witness, and returns when it sees something."""
        process = subprocess.Popen([*self.word, name, str(seconds)], stdout=subprocess.PIPE, text=True)
        if not process.stdout.readline():
            raise LabError(f"the {name} saw nothing in {seconds} s")
        return process

    def power_acts(self, since):
        """The off and reboot requests after a time: (asked at, done at, action, host, answer). An on is no fencing."""
        acts = []
        for line in read(os.path.join(self.folder, "power.log")).splitlines():
            try:
                act = json.loads(line)
            except ValueError:
                continue
            if act["from"] >= since and act["action"] != "on":
                acts.append(act)
        return acts

    def together(self, host):
        """How many members there are, as a host's embedded engine said last."""
        lines = re.findall(r"n\d: (?:Membership: )?(n\d(?:, n\d)*)(?: only\.|\.| is alone| are together)", read(os.path.join(self.folder, host, "log/ha.log")))
        return len(lines[-1].split(",")) if lines else 0

    def views_after(self, host, at):
        """When a host's embedded engine said who is together, after a time of the last day."""
        midnight = at - at % 86400
        for hours, minutes, seconds in re.findall(r"(?m)^<6>(\d\d):(\d\d):(\d\d\.\d+) n\d: (?:Membership: |n\d.* (?:is alone|are together))",
                                                  read(os.path.join(self.folder, host, "log/ha.log"))):
            when = midnight + int(hours) * 3600 + int(minutes) * 60 + float(seconds)
            if when >= at:
                yield when

    def membership_after(self, at, but):
        """When the last of the other hosts' engines said that it has a new membership, as a time; None when none did."""
        said = []
        for host in self.living():
            if host == but:
                continue
            if EMBEDDED:
                said += list(self.views_after(host, at))[:1]
                continue
            for line in read(os.path.join(self.folder, host, "log/corosync.log")).splitlines():
                match = re.match(r"(\w{3} +\d+ \d\d:\d\d:\d\d)(\.\d+) .*\[QUORUM\] Members\[", line)
                if match:
                    when = time.mktime(time.strptime(f"{time.localtime(at).tm_year} {match[1]}", "%Y %b %d %H:%M:%S"))
                    if when + float(match[2]) >= at:
                        said.append(when + float(match[2]))
                        break
        return max(said) if said else None


def finish(process):
    """Ends a probe or a witness, and gives what it saw."""
    process.send_signal(signal.SIGINT)
    return json.loads(process.communicate(timeout=30)[0])
