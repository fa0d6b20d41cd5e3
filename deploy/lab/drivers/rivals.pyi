"""The types of the part of rivals.py that type-checked scripts use."""
from typing import ClassVar

from drivers.pgstacks import Stack

class UnderPacemaker(Stack):
    monitors: ClassVar[dict[str, str]]

class PacemakerMariadb(UnderPacemaker): ...
class PacemakerRedis(UnderPacemaker): ...

class Sentinel(Stack):
    down_after_ms: int
