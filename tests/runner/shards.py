"""Divides areas among machines."""

from collections.abc import Mapping


def assign(minutes: Mapping[str, int], count: int) -> dict[str, int]:
    """Returns each area's shard, from 1 to count.

    The longest remaining area goes to the shard with the least work. Ties are broken by name and by shard number, so
    every machine computes the same result.
    """
    loads = [0] * min(count, len(minutes))
    shards = {}
    for area in sorted(minutes, key=lambda area: (-minutes[area], area)):
        lightest = loads.index(min(loads))
        loads[lightest] += minutes[area]
        shards[area] = lightest + 1
    return shards
