"""Chooses the areas of ./test full, and explains the choice."""

from collections.abc import Mapping

from runner import shards
from runner.options import FullOptions
from runner.tiers import GATE, ON_DEMAND


def select(
    options: FullOptions, areas: list[str], affected: Mapping[str, str] | None, minutes: Mapping[str, int]
) -> tuple[list[str], list[str]]:
    """Returns the areas to run, the gate among them, and a table with the reason for each.

    `affected` has the reason for each area that --changed selects. Earlier results play no part here, so --resume
    never moves an area to another shard.
    """
    if options.area:
        wanted = {options.area: "named on the command line"}
    elif affected is None:
        wanted = {area: "part of the full tier" for area in areas if area not in ON_DEMAND}
    else:
        wanted = {area: affected[area] for area in areas if area in affected}
    if options.has_gate:
        wanted = {GATE: "always runs"} | wanted

    chosen = list(wanted)
    elsewhere = []
    if shard := options.shard:
        numbers = shards.assign({area: minutes[area] for area in wanted}, shard.count)
        chosen = [area for area in wanted if numbers[area] == shard.number]
        elsewhere = [f"{area} ({numbers[area]})" for area in wanted if area not in chosen]

    lines = [f"{area:12} {minutes[area]:3} min  {wanted[area]}" for area in chosen]
    lines.append(f"{'total':12} {sum(minutes[area] for area in chosen):3} min  if run one after another")
    if elsewhere:
        lines.append(f"In other shards: {', '.join(elsewhere)}.")
    if not options.area and (left_out := [area for area in areas if area not in wanted]):
        lines.append(f"{'Only on demand' if affected is None else 'Not affected'}: {', '.join(left_out)}.")
    return chosen, lines
