"""The types of the part of mystacks.py that type-checked scripts use."""
from pgstacks import Ours

class OursMariadb(Ours): ...
