"""The types of the part of switch.py that type-checked scripts use."""
import threading
from collections.abc import Callable

class Switch:
    agent: str
    fenced: list[str]
    requests: list[tuple[str, str]]
    in_progress: list[str]
    outlets: dict[str, threading.Lock]
    delay_s: float
    broken: set[str]
    on_fence: Callable[[str], None]
    def __init__(self, name: str, address: str, port: int) -> None: ...
    def power_on(self, host: str) -> bool: ...
    def end(self) -> None: ...
