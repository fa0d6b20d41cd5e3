"""Stand-ins for the APIs of Proxmox VE, vCenter and Amazon EC2, which switch the lab's hosts through fence_lab.

usage: hypervisors.py CERTIFICATE KEY

Sources: the Proxmox VE API viewer (/access/ticket, /nodes/{node}/qemu), the vSphere Automation REST API (cis/session,
vcenter/vm), the Amazon EC2 API Reference (DescribeInstances, StopInstances, StartInstances), and its instance metadata
service, version 2. EC2's signatures are not verified, only the access key in them.
"""
import base64
import json
import re
import ssl
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

PASSWORD, ACCESS_KEY, TOKEN = "for-the-lab", "LABACCESSKEY", "a-session"
HOSTS = ("1", "2")
METADATA = "169.254.169.254"

Answer = tuple[int, object]


def switch(action: str, host: str) -> bool:
    """Returns True if the action has succeeded, or for status if the host is on."""
    call = f"action={action}\nport=n{host}\n"
    return subprocess.run(["/usr/sbin/fence_lab"], input=call, text=True, check=False).returncode == 0


class Api(BaseHTTPRequestHandler):
    """Passes each request to answer(), which returns a status code and a body."""

    def answer(self, call: str, values: dict[str, str]) -> Answer:
        raise NotImplementedError

    def handle_request(self) -> None:
        url = urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        code, reply = self.answer(f"{self.command} {url.path}", dict(parse_qsl(url.query) + parse_qsl(body)))
        text = (reply if isinstance(reply, str) else json.dumps(reply)).encode()
        self.send_response(code)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_PUT = do_DELETE = handle_request


class Proxmox(Api):
    """The guest 10N runs on the node pveN."""

    def answer(self, call: str, values: dict[str, str]) -> Answer:
        if call == "POST /api2/json/access/ticket" and values.get("password") == PASSWORD:
            return 200, {"data": {"ticket": TOKEN, "CSRFPreventionToken": TOKEN, "username": values["username"]}}
        if f"PVEAuthCookie={TOKEN}" not in self.headers.get("Cookie", ""):
            return 401, {"data": None}
        if call == "GET /api2/json/nodes":
            return 200, {"data": [{"node": f"pve{host}", "status": "online"} for host in HOSTS]}
        if found := re.fullmatch(r"GET /api2/json/nodes/pve([12])/qemu", call):
            return 200, {"data": [self.guest(found[1])]}
        if found := re.fullmatch(r"GET /api2/json/nodes/pve([12])/qemu/10\1/status/current", call):
            return 200, {"data": self.guest(found[1])}
        found = re.fullmatch(r"POST /api2/json/nodes/pve([12])/qemu/10\1/status/(start|stop)", call)
        if found and self.headers.get("CSRFPreventionToken") == TOKEN:
            switch("on" if found[2] == "start" else "off", found[1])
            return 200, {"data": f"UPID:pve{found[1]}:qm{found[2]}"}
        return 500, {"data": None}

    @staticmethod
    def guest(host: str) -> dict[str, object]:
        status = "running" if switch("status", host) else "stopped"
        return {"vmid": int(f"10{host}"), "name": f"guest-{host}", "status": status}


class VcenterOrEc2(Api):
    """Both use port 443. The guests are named guest-N, and the instances i-N."""

    def answer(self, call: str, values: dict[str, str]) -> Answer:
        return self.ec2(values) if call == "POST /" else self.vcenter(call, values)

    def vcenter(self, call: str, values: dict[str, str]) -> Answer:
        if call == "POST /rest/com/vmware/cis/session":
            login = base64.b64decode(self.headers.get("Authorization", "").removeprefix("Basic ")).decode()
            return (200, {"value": TOKEN}) if login.endswith(f":{PASSWORD}") else self.refusal(401, "unauthenticated")
        if self.headers.get("vmware-api-session-id") != TOKEN:
            return self.refusal(401, "unauthenticated")
        if call == "GET /rest/vcenter/vm":
            hosts = [host for host in HOSTS if values.get("filter.names", f"guest-{host}") == f"guest-{host}"]
            return 200, {"value": [self.guest(host) for host in hosts]}
        if found := re.fullmatch(r"POST /rest/vcenter/vm/vm-([12])/power/(start|stop)", call):
            switch("on" if found[2] == "start" else "off", found[1])
            return 200, ""
        return (200, "") if call == "DELETE /rest/com/vmware/cis/session" else self.refusal(404, "not_found")

    @staticmethod
    def guest(host: str) -> dict[str, object]:
        state = "POWERED_ON" if switch("status", host) else "POWERED_OFF"
        return {"vm": f"vm-{host}", "name": f"guest-{host}", "power_state": state}

    @staticmethod
    def refusal(code: int, name: str) -> Answer:
        return code, {"type": f"com.vmware.vapi.std.errors.{name}", "value": {"messages": [{"default_message": name}]}}

    def ec2(self, values: dict[str, str]) -> Answer:
        if f"Credential={ACCESS_KEY}/" not in self.headers.get("Authorization", ""):
            return 401, "<Response><Errors><Error><Code>AuthFailure</Code></Error></Errors></Response>"
        action, named = values["Action"], values.get("InstanceId.1") or values.get("Filter.1.Value.1")
        hosts = [host for host in HOSTS if named in (None, f"i-{host}")]
        for host in hosts if action != "DescribeInstances" else []:
            switch("on" if action == "StartInstances" else "off", host)
        instances = f"<instancesSet>{''.join(self.instance(host) for host in hosts)}</instancesSet>"
        body = f"<reservationSet><item>{instances}</item></reservationSet>" if action == "DescribeInstances" else ""
        return 200, f"<{action}Response>{body}</{action}Response>"

    @staticmethod
    def instance(host: str) -> str:
        code, name = (16, "running") if switch("status", host) else (80, "stopped")
        state = f"<instanceState><code>{code}</code><name>{name}</name></instanceState>"
        return f"<item><instanceId>i-{host}</instanceId>{state}</item>"


class Metadata(Api):
    """Tells the host 10.88.0.1N that it is the instance i-N."""

    def answer(self, call: str, values: dict[str, str]) -> Answer:
        if call == "PUT /latest/api/token":
            return 200, TOKEN
        if call == "GET /latest/meta-data/instance-id" and self.headers.get("X-aws-ec2-metadata-token") == TOKEN:
            return 200, f"i-{self.client_address[0][-1]}"
        return 404, ""


def main() -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[1], sys.argv[2])
    for port, api in ((8006, Proxmox), (443, VcenterOrEc2)):
        server = ThreadingHTTPServer(("", port), api)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
    ThreadingHTTPServer((METADATA, 80), Metadata).serve_forever()


main()
