"""Chooses the areas of ./test full and ./test release, and explains the choice."""

from collections.abc import Mapping

from runner import jobs, shards, tiers
from runner.jobs import Job
from runner.options import FullOptions
from runner.tiers import GATE


def select(
    options: FullOptions, every_job: list[Job], affected: Mapping[str, str] | None
) -> tuple[list[str], list[str]]:
    """Returns the areas to run, the gate among them, and a table with the reason for each.

    `affected` has the reason for each area that --changed selects. Earlier results play no part here, so --resume
    never moves an area to another shard.
    """

    def minutes(*areas: str) -> int:
        return max(1, jobs.minutes((job for job in every_job if job.area in areas), options.slots))

    suites = [job.suite for job in every_job]
    in_tier = tiers.areas([suite for suite in suites if options.is_release or not suite.is_release])
    wanted = _wanted(options, in_tier, affected)
    chosen = list(wanted)
    elsewhere = []
    if shard := options.shard:
        numbers = shards.assign({area: _work(area, every_job) for area in wanted}, shard.count)
        chosen = [area for area in wanted if numbers[area] == shard.number]
        elsewhere = [f"{area} ({numbers[area]})" for area in wanted if area not in chosen]

    lines = [f"{area:12} {minutes(area):3} min  {wanted[area]}" for area in chosen]
    lines.append(f"{'together':12} {minutes(*chosen):3} min  in {options.slots} slots, without the preparations")
    if elsewhere:
        lines.append(f"In other shards: {', '.join(elsewhere)}.")
    if options.area:
        return chosen, lines
    if unaffected := [area for area in in_tier if area not in wanted]:
        lines.append(f"Not affected: {', '.join(unaffected)}.")
    others = [area for area in tiers.areas(suites) if area not in in_tier]
    if later := [area for area in others if affected is None or area in affected]:
        lines.append(f"Left to ./test release: {', '.join(later)}.")
    return chosen, lines


def _work(area: str, every_job: list[Job]) -> int:
    """Does not depend on this machine's slots, because all machines must agree on the shards."""
    return sum(job.seconds * job.slots(shards.SLOTS) for job in every_job if job.area == area)


def _wanted(options: FullOptions, in_tier: list[str], affected: Mapping[str, str] | None) -> dict[str, str]:
    gate = {GATE: "always runs"} if options.has_gate else {}
    if options.area:
        return {options.area: "named on the command line"}
    if affected is None:
        return gate | dict.fromkeys(in_tier, "part of the tier")
    return gate | {area: affected[area] for area in in_tier if area in affected}
