"""A power switch for Debian hosts of deploy/lab/debian, and the fence agent that asks it. Used by departures and packages beside
this file. It stands on the hosts' network, where it hears one host's name at a time; the lab cuts that host's power, says so, and
lets it boot again."""
import os
import subprocess
import sys
import threading

AGENT = """#!/bin/bash
# Fence agent of a power switch that hears "ACTION HOST" and answers "ok" when the host is off.
action=reboot port=
while IFS='=' read -r name value; do case "$name" in action) action=$value;; port | plug | nodename) port=$value;; esac; done
case "$action" in
  metadata) echo '<?xml version="1.0" ?><resource-agent name="fence_lab" shortdesc="x"><longdesc>x</longdesc><parameters>
<parameter name="action" required="1"><content type="string" default="reboot"/></parameter>
<parameter name="port" required="0"><content type="string"/></parameter></parameters><actions><action name="on"/><action name="off"/>
<action name="reboot"/><action name="status"/><action name="monitor"/><action name="metadata"/></actions></resource-agent>';;
  off | reboot) exec 3<> /dev/tcp/%s/%d || exit 1; echo "$action $port" >&3; read -rt 50 answer <&3; [ "$answer" = ok ];;
esac
"""


def listen(address, port):
    """On the hosts' network: prints each request, and answers it when told to."""
    import socket
    with socket.create_server((address, port)) as server:
        while True:
            caller, _ = server.accept()
            with caller:
                print(caller.makefile().readline().strip(), flush=True)
                if not sys.stdin.readline():
                    return
                caller.sendall(b"ok\n")


class Switch:
    """The switch of the hosts of one name. fenced: the hosts that lost their power by it."""

    def __init__(self, name, address, port, tool="debian"):
        self.debian = [os.path.join(os.path.dirname(os.path.abspath(__file__)), tool), "--name", name]
        self.agent, self.fenced = AGENT % (address, port), []
        # pylint: disable-next=consider-using-with
        self.ear = subprocess.Popen(["ip", "netns", "exec", f"{name}-debian", sys.executable, "-B", __file__, address, str(port)],
                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        for request in self.ear.stdout:
            host = request.split()[-1]
            self.fenced.append(host)
            subprocess.run([*self.debian, "cut", host[1:]], check=True)
            self.ear.stdin.write("ok\n")
            self.ear.stdin.flush()
            subprocess.run([*self.debian, "boot", host[1:]], check=False)

    def end(self):
        self.ear.terminate()
        self.ear.wait()


if __name__ == "__main__":
    listen(sys.argv[1], int(sys.argv[2]))
