"""Plays rounds on one set of hosts, and reports each."""

import os
import time
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from labs import LabError

from scenarios.randomlab.checkers import judge
from scenarios.randomlab.history import History
from scenarios.randomlab.layouts import LAYOUTS
from scenarios.randomlab.observer import Observer
from scenarios.randomlab.rounds import Round
from scenarios.randomlab.stage import Stage
from scenarios.randomlab.steps import Step, written


@dataclass
class Series:
    layout: str
    name: str
    limit_s: float
    logs: Path | None
    played: int = 0
    wrong: int = 0
    outage_s: float = 0

    def play(self, rounds: dict[str, list[Step]]) -> None:
        """The hosts are replaced only after a wrong round, whose effects would count against the next one."""
        remaining = iter(rounds.items())
        while self.played < len(rounds):
            with ExitStack() as cleanup:
                stage = Stage(self.name, LAYOUTS[self.layout], cleanup)
                try:
                    stage.set_up()
                    self._play_until_wrong(Observer(stage), remaining)
                except LabError as error:
                    raise LabError(f"{error}\n{_report(stage)}") from error
        outage = f"clients were not served for {self.outage_s:.0f} s"
        print(f"{self.layout}: {self.played} rounds, {self.wrong} wrong; {outage}", flush=True)

    def _play_until_wrong(self, observer: Observer, rounds: Iterator[tuple[str, list[Step]]]) -> None:
        for label, steps in rounds:
            Round(observer, self.limit_s).prepare()
            history = Round(observer, self.limit_s).play(steps)
            findings = judge(history)
            self.played += 1
            self.wrong += bool(findings)
            self.outage_s += history.outage_s()
            verdict = "; ".join(f"WRONG {checker}: {text}" for checker, text in findings.items()) or "right"
            print(f"{self.layout} {label} '{written(steps)}' {_figures(history)}: {verdict}", flush=True)
            self._save(label, history, observer.stage, bool(findings))
            if findings:
                print("\n".join(history.notes), _report(observer.stage), sep="\n", flush=True)
                return

    def _save(self, label: str, history: History, stage: Stage, with_journals: bool) -> None:
        if not self.logs:
            return
        directory = self.logs / f"random-{self.layout}-{label.replace('/', '-')}"
        directory.mkdir(parents=True, exist_ok=True)
        (directory / "timeline").write_text("\n".join(history.notes) + "\n", encoding="utf8")
        for host in stage.hosts if with_journals else []:
            since = f"--since=-{time.monotonic() - history.began + 10:.0f}s"
            journal = stage.attempt(host, f"journalctl -o short-precise {since}; {stage.service.log_command}")[1]
            (directory / host).write_text(journal, encoding="utf8")


def _figures(history: History) -> str:
    fenced = ",".join(one.host for one in history.fencings) or "none"
    active = history.server_before.host if history.server_before else "unknown"
    took = f"took {time.monotonic() - history.began:.0f} s at load {os.getloadavg()[0]:.0f}"
    waived = f" (waived: {history.waived})" if history.waived else ""
    return f"a={active}, outage {history.outage_s():.1f} s{waived}, fenced {fenced}, {took}"


def _report(stage: Stage) -> str:
    script = f"{stage.manager.commands(stage.service).report}; journalctl -n 30 -o short-precise; true"
    return "".join(f"--- {host}\n{stage.attempt(host, script)[1]}" for host in stage.hosts)
