"""nginx as a systemd unit."""

from contextlib import closing

from labs import read

from scenarios.randomlab.services import Connection, Service


class Web(Service):
    recipe, port = "service --unit nginx --http /", 80
    pid_command = "systemctl show -p MainPID --value nginx"

    def preparation(self, is_first: bool) -> str:
        return "true"

    def log_in(self, connection: Connection) -> None:
        pass

    def request(self, connection: Connection, row: int) -> bool:
        with closing(connection), connection:
            connection.send(b"GET / HTTP/1.0\r\n\r\n")
            if (status := connection.read(12)[9:]) != b"200":
                raise OSError(f"HTTP status {status.decode(errors='replace')}")
            connection.input.read()
        return True

    def is_active(self, root: str, local: Connection) -> bool:
        return bool(read(f"{root}/sys/fs/cgroup/system.slice/nginx.service/cgroup.procs"))
