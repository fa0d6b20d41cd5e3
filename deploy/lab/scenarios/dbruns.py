"""Runs of a database on three hosts of the lab, under load: something breaks, and every acknowledged row is looked for. Used by
postgres and mariadb beside this file."""
import os
import statistics
import sys
import time

from labs import TOKEN, Lab, LabError, wait
from scenarios.command import Options, require
from scenarios.pgfaults import Breaker
from drivers.pgload import Clients, is_good, reads
from drivers.pgstacks import clock

# The clients write until the cluster is whole again, and no longer than this after what broke is mended.
LOAD_SECONDS = 15


def run(stack, fault):
    """One run: clients write through the address, it breaks, and they go on until the cluster is whole again."""
    before = wait("a primary and two standbys that count", stack.primary, limit=120)
    if fault == "extra":
        stack.servers.ask(before, f"create table if not exists {stack.extra}(id bigint)")
    clients = Clients(stack.lab, stack.where, rest=0.5, words=stack.words)
    broke, at = time.monotonic(), clock()
    breaker = Breaker(stack)
    mend = breaker.break_it(fault, before)
    wait(f"what '{fault}' does", lambda: breaker.shows(fault, before))
    if mend:
        mend()
    # Under load, if it can: a standby never catches up with clients that write faster than it can.
    under_load = time.monotonic() + LOAD_SECONDS
    wait("a whole cluster, or enough of the load", lambda: stack.primary() or time.monotonic() > under_load)
    seen = clients.end()
    after = wait("a primary and two standbys that count", stack.primary, limit=120)
    took = time.monotonic() - broke
    stack.servers.forget_log(after)
    extra = [host for host in stack.hosts if fault == "extra" and stack.servers.ask(host, f"select count(*) from {stack.extra}") != "0"]
    if extra:
        seen["findings"].append(f"rows that only {before} had are on {', '.join(extra)}")
        seen["good"] = False
    return before, after, seen, took, at


def main(doc, prefix, kind, known, disk, lacking, others):
    """A tool: its text, the lab's prefix, the stack, its faults by name, a disk's size, what is not installed, and what else it
    does, by option."""
    name = os.path.basename(sys.argv[0])
    doc = doc.replace("@FAULTS@", "\n".join(
        f"{'Faults:' if not index else '':7} {name:11} {text}" for index, (name, text) in enumerate(known.items()))
        + f"\n{'':7} {'all':11} each of them (default)\n")
    options = Options(doc, {"--prefix": prefix, "--fault": "all", "--runs": "1", "--token": str(TOKEN)}, ["--keep", *others])
    faults, runs, token = options.choices("--fault", known), options.number("--runs", 1, 100), options.number("--token", 100, 99999)
    keep, other = "--keep" in options.words, next((others[word] for word in reversed(options.words) if word in others), None)
    require(lacking)
    lab = Lab(options["--prefix"])
    good = True
    try:
        os.environ.update(HA_LAB_DISK=disk, HA_LAB_DISK_OF=kind.place)
        lab.up(3, token)
        stack = kind(lab)
        if not other or other is not others.get("--wrong"):
            stack.make()
        if other:
            return 0 if other(stack) else 1
        for fault in faults:
            gaps = []
            for number in range(1, runs + 1):
                before, after, seen, took, at = run(stack, fault)
                gaps.append(seen["longestGapMs"])
                good = good and is_good(seen, fault)
                print(f"{fault:8} {number:2}  {before} → {after}  gap {seen['longestGapMs']:6.0f} ms  "
                      f"acknowledged {seen['acknowledged']}, unknown {seen['unknown']}, lost {seen['lost']}, "
                      f"twice {seen['duplicates']}, from an old primary {seen['lateTimelines']}, "
                      f"{reads(seen)}  whole again after {took:.1f} s  {at}", flush=True)
                for error in seen["errors"][:4] if seen["longestGapMs"] > 3000 else []:
                    print(f"            {error['count']:5} x {error['text']}")
                for finding in seen["findings"]:
                    print(f"            {finding}")
            print(f"{fault:8}     median gap {statistics.median(gaps):.0f} ms, worst {max(gaps):.0f} ms", flush=True)
    except LabError as error:
        print(f"{name}: {error}", file=sys.stderr)
        if lab.living():
            print(stack.show(), file=sys.stderr)
        good = False
    finally:
        if not keep:
            lab.down()
    return 0 if good else 1
