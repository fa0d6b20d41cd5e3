"""The clusters that the faults are tried on. To add one, add a row."""

from dataclasses import dataclass, field

from randomlab.managers import Ha, Manager, Pacemaker, UnfencedHa
from randomlab.services import Service
from randomlab.services.mariadb import Mariadb
from randomlab.services.postgres import Postgres
from randomlab.services.redis import Redis
from randomlab.services.web import Web


@dataclass(frozen=True)
class Layout:
    description: str
    service: Service
    servers: int
    witnesses: int = 0
    manager: Manager = field(default_factory=Ha)

    @property
    def size(self) -> int:
        return self.servers + self.witnesses


LAYOUTS = {
    "pair": Layout("nginx on two hosts", Web(), 2),
    "unfenced": Layout("nginx on two hosts without fencing", Web(), 2, manager=UnfencedHa()),
    "trio": Layout("nginx on three hosts", Web(), 3),
    "pg": Layout("PostgreSQL on three hosts", Postgres(), 3),
    "pg-witness": Layout("PostgreSQL on two hosts, and a witness", Postgres(), 2, witnesses=1),
    "mariadb": Layout("MariaDB on three hosts", Mariadb(), 3),
    "maria-witness": Layout("MariaDB on two hosts, and a witness", Mariadb(), 2, witnesses=1),
    "redis": Layout("Redis on three hosts", Redis(), 3),
    "redis-witness": Layout("Redis on two hosts, and a witness", Redis(), 2, witnesses=1),
    "pacemaker": Layout("pair under Pacemaker, with the same rounds for the same seed", Web(), 2, manager=Pacemaker()),
    "pcmk-unfenced": Layout("the same for unfenced", Web(), 2, manager=Pacemaker(has_fencing=False)),
    "pcmk-trio": Layout("the same for trio", Web(), 3, manager=Pacemaker()),
}
