"""Wrong set-ups of a PostgreSQL in the lab: each is told of by `ha check`, and by `ha why` once the cluster has it. Used by
postgres beside this file."""
import json

from labs import LabError, wait
from drivers.pgstacks import BIN, DATA

# What is wrong with the file, as (what it is called, what is replaced, by what, the code that must come).
FILES = (
    ("no fencing", "fencing-enabled = true", "fencing-enabled = false", "HA2133"),
    ("synchronous off without a bound on loss", "= quorum ", "= off ", "HA2131"),
    ("a replication user that does not exist", "replication_user     = postgres", "replication_user     = nobody", "HA2141"),
)


def check(stack, host, text):
    """What `ha check` finds on a host, by code."""
    path = stack.lab.write("wrong.conf", text)
    said = json.loads(stack.ha.ha(host, "check", path, "--json", check=False))
    return {item["code"]: f"{item['message']}; {item.get('fix') or ''}".rstrip("; ") for item in said["diagnostics"]}


def wrong(stack):
    """Makes each mistake, and looks for what is said; False when one is not told of."""
    text, servers, good = stack.prepare(), stack.servers, True

    def tell(name, code, found):
        nonlocal good
        good = good and code in found
        print(f"{'ok ' if code in found else 'BAD'} {name}: {code} {found.get(code, f'is not among {sorted(found)}')}", flush=True)
    servers.by_hand("n1", "start")
    servers.as_user("n2", f"{BIN}/initdb", "-D", DATA, "-A", "trust", "--locale=C", "-N")
    servers.as_user("n3", "sh", "-c", f"mkdir -m 700 {DATA}; echo 14 > {DATA}/PG_VERSION")
    for name, old, new, code in FILES:
        if old not in text:
            raise LabError(f"the example has no '{old}' any more")
        tell(name, code, check(stack, "n2", text.replace(old, new)))
    tell("data of another database", "HA2142", check(stack, "n2", text))
    tell("data of another version", "HA2140", check(stack, "n3", text))
    servers.by_hand("n1", "stop", "-m", "fast")
    servers.as_user("n1", "sh", "-c", f"echo 4194303 > {DATA}/postmaster.pid")
    tell("a stale lock file", "HA2143", check(stack, "n1", text))

    # Which of two databases is meant, only a person knows: nobody is promoted, and the reason says what to do.
    stack.apply(text)
    for name, word in ("two databases", "have different databases, not copies of the same one. To choose the node that becomes the primary"), (
            "another version", "the data in /var/lib/postgresql/data is from PostgreSQL 14, so install that version or set the parameter bindir"):
        wait(f"ha why db to tell of {name}", lambda: word in stack.ha.ha("n1", "why", "db", "--no-color", check=False), every=1)
        print(f"ok  ha why db, {name}: ... {word}", flush=True)
    return good and not any(map(servers.accepts, stack.hosts))
