"""A power switch for the hosts of deploy/lab/debian and deploy/lab/kernels, and its fence agent. The switch listens on the hosts'
network. A request is one line, "ACTION HOST", and the answer is "ok", "off" (to a status request) or "error REASON"."""
import os
import re
import socket
import socketserver
import subprocess
import sys
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from contextlib import suppress

# Tests break this agent by editing the lines that start with `case "$action" in` and `off | reboot)`.
AGENT = """#!/bin/bash
# Fence agent of the lab's power switch. The action status exits with 0 for on, 2 for off, and 1 without an answer.
action=reboot port=
while IFS='=' read -r name value; do case "$name" in action) action=$value;; port | plug | nodename) port=$value;; esac; done
ask() {
  # Bash has no timeout for connecting. This timer interrupts it after 5 s, unless its input is closed first.
  trap 'exit 1' ALRM
  coproc { read -rt 5; [ $? -le 128 ] || kill -ALRM $$; }
  exec 3<> /dev/tcp/%s/%d || exit 1
  exec {COPROC[1]}>&-
  echo "$action $port" >&3
  read -rt "$1" answer <&3
  case "$answer" in ok) exit 0;; off) exit 2;; esac
  echo "fence_lab: ${answer:-the power switch does not answer}" >&2
  exit 1
}
case "$action" in
  metadata) echo '<?xml version="1.0" ?><resource-agent name="fence_lab" shortdesc="x"><longdesc>x</longdesc><parameters>
<parameter name="action" required="1"><content type="string" default="reboot"/></parameter>
<parameter name="port" required="0"><content type="string"/></parameter></parameters><actions><action name="on"/><action name="off"/>
<action name="reboot"/><action name="status"/><action name="monitor"/><action name="metadata"/></actions></resource-agent>';;
  off | reboot) ask 50;;
  on) ask 50;;
  status | monitor) ask 15;;
esac
"""


def listening_socket(namespace: str, address: str, port: int) -> socket.socket:
    """A child process creates the socket in the network namespace, and passes it to this one."""
    ours, theirs = socket.socketpair()
    with ours, theirs:
        subprocess.run(["ip", "netns", "exec", namespace, sys.executable, "-B", __file__, address, str(port)], stdin=theirs, check=True)
        return socket.socket(fileno=socket.recv_fds(ours, 1, 1)[1][0])


class Request(socketserver.StreamRequestHandler):
    # A caller may lose its power between connecting and sending.
    timeout = 15

    def handle(self) -> None:
        with suppress(OSError):
            action, host = (self.rfile.readline(200).decode(errors="replace").split() + ["", ""])[:2]
            self.server.switch.serve(action, host, self.answer)

    def answer(self, text: str) -> None:
        # As with a real device, a request is carried out even if its caller has gone.
        with suppress(OSError):
            self.wfile.write(f"{text}\n".encode())


class Switch:
    """The switch of the hosts of one name. fenced has the host of each off and reboot request; on_fence is called with it.
    requests has the action and the host of each on, off and reboot request.

    Two faults can be set: each request about a host waits for delay_s, and the hosts in broken do not start."""

    def __init__(self, name: str, address: str, port: int, tool: str = "debian",
                 on_fence: Callable[[str], None] = lambda host: None) -> None:
        self.debian = [os.path.join(os.path.dirname(os.path.abspath(__file__)), tool), "--name", name]
        self.agent, self.fenced, self.on_fence = AGENT % (address, port), [], on_fence
        self.outlets, self.requests = defaultdict(threading.Lock), []
        self.delay_s, self.broken, self.in_progress = 0, set(), []
        listener = listening_socket(f"{name}-debian", address, port)
        self.server = socketserver.ThreadingTCPServer((address, port), Request, bind_and_activate=False)
        self.server.socket.close()
        self.server.socket, self.server.switch = listener, self
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def serve(self, action: str, host: str, answer: Callable[[str], None]) -> None:
        self.in_progress.append(action)
        try:
            time.sleep(0 if action == "monitor" else self.delay_s)
            self.carry_out(action, host, answer)
        finally:
            self.in_progress.remove(action)

    def carry_out(self, action: str, host: str, answer: Callable[[str], None]) -> None:
        """Requests that switch one host take turns. No other request waits."""
        if action == "monitor":
            answer("ok")
        elif action not in ("status", "on", "off", "reboot") or not re.fullmatch("[dn][1-9]", host):
            answer(f"error cannot do '{action}' for host '{host}'")
        elif action == "status":
            answer(self.status(host))
        elif action == "on":
            with self.outlets[host]:
                self.requests.append((action, host))
                answer("ok" if self.power_on(host) else f"error {host} does not start")
        else:
            with self.outlets[host]:
                self.requests.append((action, host))
                self.fenced.append(host)
                self.on_fence(host)
                is_off = subprocess.run([*self.debian, "cut", host[1:]], check=False).returncode == 0
                answer("ok" if is_off else f"error {host} does not stop")
                if is_off and action == "reboot":
                    self.power_on(host)

    def status(self, host: str) -> str:
        code = subprocess.run([*self.debian, "powered", host[1:]], stdout=subprocess.DEVNULL, check=False).returncode
        return {0: "ok", 2: "off"}.get(code, f"error there is no host {host}")

    def power_on(self, host: str) -> bool:
        """Returns when the host has power, while it still boots."""
        boot = threading.Thread(target=subprocess.call, args=([*self.debian, "boot", host[1:]],), daemon=True)
        if host not in self.broken and self.status(host) == "off":
            boot.start()
        while boot.is_alive() and self.status(host) == "off":
            time.sleep(0.05)
        return self.status(host) == "ok"

    def end(self) -> None:
        """Waits for the requests in progress, so that none starts a host after the lab has been removed."""
        self.server.shutdown()
        self.server.server_close()


if __name__ == "__main__":
    family = socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET
    with socket.create_server((sys.argv[1], int(sys.argv[2])), family=family) as created:
        socket.send_fds(socket.socket(fileno=0), [b"s"], [created.fileno()])
