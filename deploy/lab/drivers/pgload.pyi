"""The types of the part of pgload.py that type-checked scripts use."""
from typing import Any

from labs import Lab

class Clients:
    def __init__(self, lab: Lab, where: str, writers: int, *, rest: float, words: tuple[str, ...]) -> None: ...
    def end(self) -> dict[str, Any]: ...
