"""Divides areas among machines."""

from collections.abc import Mapping

# The slots of a machine with two cores, by which the work of an area is counted.
SLOTS = 4


def assign(work: Mapping[str, int], count: int) -> dict[str, int]:
    """Returns each area's shard, from 1 to count.

    The longest remaining area goes to the shard with the least work. Ties are broken by name and by shard number, so
    every machine computes the same result.
    """
    loads = [0] * min(count, len(work))
    shards = {}
    for area in sorted(work, key=lambda area: (-work[area], area)):
        lightest = loads.index(min(loads))
        loads[lightest] += work[area]
        shards[area] = lightest + 1
    return shards
