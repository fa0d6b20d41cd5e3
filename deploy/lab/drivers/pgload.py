"""Clients that write to a database of the lab while it breaks, for as long as there is something to see. Used by
postgres and takeover."""
import json
import os
import subprocess

from labs import PROGRAM, LabError, wait

# More would measure how the hosts of one machine share its processors.
PAUSE = "10ms"


# PostgreSQL shows commits that wait for a standby to whoever is still connected when its first process is killed: a row may
# then be seen, and be gone after the takeover, that no client was told of. After any other fault that must not be.
EARLY = ("killed", "coordinator")


def is_good(seen, fault):
    """Nothing was lost, and nobody saw what must not be seen."""
    return seen["good"] and (fault in EARLY or not seen["earlyReads"])


def reads(seen):
    """What readers saw, in words."""
    return f"reads back {seen['backwardReads']}" + (f", too early {seen['earlyReads']}" if seen["earlyReads"] else "")


class Clients:
    """`ha test failover` on the lab's client: it writes from the moment that this is made until `end`."""

    def __init__(self, lab, where, writers=8, most=240, settle=120, rest=1.0, words=()):
        """Clients go on `rest` seconds after the end is told, and `most` seconds in all; `words` say what they are clients of."""
        self.most, self.rest = most, rest
        self.begun, gate = (os.path.join(lab.folder, f"clients.{name}") for name in ("begun", "end"))
        for path in (self.begun, gate):
            if os.path.exists(path):
                os.unlink(path)
        os.mkfifo(gate)
        # Open for both: neither side waits for the other to open it.
        self.gate = os.open(gate, os.O_RDWR)
        self.process = subprocess.Popen(
            [*lab.word, "client", os.path.join(PROGRAM, "ha"), "test", "failover", where, *words, "--for", f"{most}s", "--json", "--quiet",
             "--writers", str(writers), "--pause", PAUSE, "--settle", f"{settle}s", "--run-after", "1s", "--then", f"{int(rest * 1000)}ms",
             "--run", f": > {self.begun}; read -r _ < {gate}"], stdout=subprocess.PIPE, text=True)
        wait("the clients' first second", lambda: os.path.exists(self.begun) or self.process.poll() is not None, every=0.02)

    def end(self):
        """Ends the writing; gives what the clients saw."""
        os.write(self.gate, b"\n")
        try:
            seen = json.loads(self.process.communicate(timeout=self.most)[0])
        except (ValueError, subprocess.TimeoutExpired) as error:
            self.process.kill()
            raise LabError(f"the clients said nothing: {error}") from error
        finally:
            os.close(self.gate)
        if "acknowledged" not in seen:
            raise LabError(seen.get("text", "the clients said nothing"))
        return seen
