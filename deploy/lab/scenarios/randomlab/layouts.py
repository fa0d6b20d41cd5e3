"""The clusters that the faults are tried on. To add one, add a row."""

from dataclasses import dataclass, field

from scenarios.randomlab.history import History
from scenarios.randomlab.managers import Ha, IpmiHa, Manager, PacemakerManager, UnfencedHa
from scenarios.randomlab.services import Service
from scenarios.randomlab.services.mariadb import Mariadb
from scenarios.randomlab.services.postgres import Postgres
from scenarios.randomlab.services.redis import Redis, RedisPair
from scenarios.randomlab.services.web import Web


@dataclass(frozen=True)
class Layout:
    description: str
    service: Service
    servers: int
    witnesses: int = 0
    manager: Manager = field(default_factory=Ha)
    # The release of the hosts, unless --debian selects the other.
    debian: int = 12

    @property
    def size(self) -> int:
        return self.servers + self.witnesses

    def new_history(self) -> History:
        return History(
            self.size,
            has_fencing=self.manager.has_fencing,
            is_ours=isinstance(self.manager, Ha),
            servers=tuple(f"d{number}" for number in range(1, self.servers + 1)),
            is_database=self.service.is_database,
            replicas_forget=self.service.replicas_forget,
            device_s=self.manager.device_s,
        )


LAYOUTS = {
    "pair": Layout("nginx on two hosts", Web(), 2),
    "unfenced": Layout("nginx on two hosts without fencing", Web(), 2, manager=UnfencedHa()),
    "ipmi": Layout("nginx on two hosts with fence_ipmilan", Web(), 2, manager=IpmiHa(), debian=13),
    "trio": Layout("nginx on three hosts", Web(), 3),
    "pg": Layout("PostgreSQL on three hosts", Postgres(), 3),
    "pg-pair": Layout("PostgreSQL on two hosts", Postgres(), 2, debian=13),
    "pg-witness": Layout("PostgreSQL on two hosts, and a witness", Postgres(), 2, witnesses=1),
    "mariadb": Layout("MariaDB on three hosts", Mariadb(), 3),
    "maria-pair": Layout("MariaDB on two hosts", Mariadb(), 2, debian=13),
    "maria-witness": Layout("MariaDB on two hosts, and a witness", Mariadb(), 2, witnesses=1),
    "redis": Layout("Redis on three hosts", Redis(), 3),
    "redis-pair": Layout("Redis on two hosts", RedisPair(), 2, debian=13),
    "redis-witness": Layout("Redis on two hosts, and a witness", RedisPair(), 2, witnesses=1),
    "pacemaker": Layout("pair under Pacemaker, with the same rounds for a seed", Web(), 2, manager=PacemakerManager()),
    "pcmk-unfenced": Layout("the same for unfenced", Web(), 2, manager=PacemakerManager(has_fencing=False)),
    "pcmk-trio": Layout("the same for trio", Web(), 3, manager=PacemakerManager()),
}
