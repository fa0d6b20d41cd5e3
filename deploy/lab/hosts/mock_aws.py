"""A mock of the two EC2 calls and the instance metadata that aws-vpc-move-ip uses. It runs in the lab's router, whose
namespace has no route to the outside, and changes the router's route as EC2 would change the VPC's."""

import re
import subprocess
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl

# The instance i-ADDRESS has the interface eni-ADDRESS.
ROUTES: dict[str, str] = {}


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        self.reply("token")

    def do_GET(self) -> None:
        self.reply(f"{'eni' if self.path.endswith('interface-id') else 'i'}-{self.client_address[0]}")

    def do_POST(self) -> None:
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        if form["Action"] == "ReplaceRoute":
            prefix, host = form["DestinationCidrBlock"], re.sub("^eni-", "", form["NetworkInterfaceId"])
            subprocess.run(["ip", "route", "replace", prefix, "via", host], check=True)
            ROUTES[prefix] = host
            self.reply("<ReplaceRouteResponse><return>true</return></ReplaceRouteResponse>")
        else:
            routes = "".join(
                f"<item><destinationCidrBlock>{prefix}</destinationCidrBlock><instanceId>i-{host}</instanceId></item>"
                for prefix, host in ROUTES.items()
            )
            self.reply(
                f"<DescribeRouteTablesResponse><routeTableSet><item><routeSet>{routes}</routeSet></item></routeTableSet>"
                "</DescribeRouteTablesResponse>"
            )

    def reply(self, text: str) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


if __name__ == "__main__":
    ThreadingHTTPServer(("169.254.169.254", 80), Handler).serve_forever()
