"""The types of the part of mystacks.py that type-checked scripts use."""
from drivers.pgstacks import Ours

class OursMariadb(Ours): ...
