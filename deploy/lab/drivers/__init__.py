"""What operates the software on the hosts: cluster managers, databases and their clients."""

from dataclasses import dataclass


@dataclass
class Seen:
    """A cluster in which all hosts are online and all runs where it is wanted."""

    place: str
    coordinator: str
    epoch: int = 0
