"""The types of the part of restacks.py that type-checked scripts use."""
from drivers.pgstacks import Ours

class OursRedis(Ours): ...
