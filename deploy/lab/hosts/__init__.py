"""The hosts, and what surrounds them: networks, fence devices, watchdogs, stores and observers."""
