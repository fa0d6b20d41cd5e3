"""MinIO as a witness store, behind a proxy that can delay requests and drop answers. Both run in a lab's network
namespace, which has no way out. HA_TEST_MINIO is the path of the program."""

import os
import random
import shutil
import subprocess
import tempfile
import threading
import time
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from labs import LabError, wait

from hosts.system import enter_network

PORT, MINIO_PORT = 9100, 9101
BUCKET, KEY_ID, SECRET_KEY = "witness", "lab", "for-the-lab"
LONGEST_DELAY_S = 30


class Store:
    def __init__(self, namespace: str, address: str) -> None:
        self.namespace, self.address = namespace, address
        self.url = f"http://{address}:{PORT}/{BUCKET}"
        # The share of the requests that arrive late, and of the answers that are dropped.
        self.fault_share = 0.0
        self.ignores_conditions = False
        self.random = random.Random(1)
        self.directory = ""
        self.minio: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        program = os.environ.get("HA_TEST_MINIO", "")
        if not Path(program).is_file():
            raise LabError("Set HA_TEST_MINIO to the path of minio. './test full witness' installs one.")
        self.directory = tempfile.mkdtemp(prefix="ha-minio-")
        Path(self.directory, "data", BUCKET).mkdir(parents=True)
        inside = ("ip", "netns", "exec", self.namespace)
        subprocess.run([*inside, "ip", "link", "set", "lo", "up"], check=True)
        settings = {"ROOT_USER": KEY_ID, "ROOT_PASSWORD": SECRET_KEY, "UPDATE": "off", "BROWSER": "off"}
        self.minio = subprocess.Popen(
            [*inside, program, "server", "--quiet", "--address", f"127.0.0.1:{MINIO_PORT}", f"{self.directory}/data"],
            env={"PATH": os.environ["PATH"], "HOME": self.directory} | {f"MINIO_{k}": v for k, v in settings.items()},
            stdout=subprocess.DEVNULL,
        )
        threading.Thread(target=self.serve, daemon=True).start()
        ready = [*inside, "curl", "-sf", "--noproxy", "*", f"http://{self.address}:{PORT}/minio/health/cluster"]
        wait("MinIO", lambda: subprocess.run(ready, check=False).returncode == 0, every=0.5, limit=120)

    def stop(self) -> None:
        if self.minio is not None:
            self.minio.kill()
            self.minio.wait()
            shutil.rmtree(self.directory)
            self.minio = None

    def serve(self) -> None:
        """This thread enters the namespace, and the threads of the requests inherit it."""
        enter_network(self.namespace)
        Proxy(self).serve_forever()

    def is_faulty(self) -> bool:
        return self.random.random() < self.fault_share


class Proxy(ThreadingHTTPServer):
    def __init__(self, store: Store) -> None:
        super().__init__((store.address, PORT), Relay)
        self.store = store

    def handle_error(self, request: object, client_address: object) -> None:
        """A client that has timed out is gone, and so is one whose host was reset."""


class Relay(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Proxy

    def do_GET(self) -> None:
        store, body = self.server.store, self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if store.is_faulty():
            time.sleep(store.random.uniform(0, LONGEST_DELAY_S))
        connection = HTTPConnection("127.0.0.1", MINIO_PORT, timeout=LONGEST_DELAY_S)
        connection.request(self.command, self.path, body, dict(self.headers))
        answer = connection.getresponse()
        content = answer.read()
        connection.close()
        if store.is_faulty():
            time.sleep(LONGEST_DELAY_S)
            self.close_connection = True
            return
        self.send_response_only(200 if answer.status == 412 and store.ignores_conditions else answer.status)
        for name, value in answer.getheaders():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    def do_PUT(self) -> None:
        self.do_GET()
