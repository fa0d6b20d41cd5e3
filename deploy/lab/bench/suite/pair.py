"""Measures the outage of a pair of Debian 13 hosts that fence each other with fence_ipmilan."""

import os
import time
from contextlib import ExitStack

from hosts.debianhosts import LIMIT_S
from labs import wait
from scenarios.randomlab import roots
from scenarios.randomlab.layouts import Layout
from scenarios.randomlab.managers import IpmiHa, IpmiPacemaker
from scenarios.randomlab.services.web import Web
from scenarios.randomlab.stage import Stage
from scenarios.sitelab.client import Client

from bench.suite.cluster import wait_for_quiet
from bench.suite.faults import find_package
from bench.suite.plan import Series
from bench.suite.results import Figures, Settings
from bench.suite.trial import Trial

# corosync's token circles at this interval in an idle cluster, and the time of a failure within it matters.
TOKEN_SECONDS = 1


class PairTrial(Trial):
    """The timeout of a Pacemaker series is its priority-fencing-delay."""

    def __init__(self, series: Series, settings: Settings, prefix: str) -> None:
        super().__init__(series, settings, prefix)
        self.cleanup = ExitStack()
        self.stage: Stage | None = None

    def measure(self, event: str, phase: float) -> Figures:
        stage = self.stage or self._set_up()
        active = wait("a healthy pair", lambda: _settled_active(stage), every=1, limit=LIMIT_S)
        standby = stage.others(active)[0]
        wait_for_quiet()
        with Client(stage) as client:
            time.sleep(phase * TOKEN_SECONDS)
            stage.debian("cut" if event == "off" else "pause", active)
            wait("the address on the standby", lambda: standby in stage.holders("address"), limit=LIMIT_S)
            wait("the service on the standby", lambda: stage.serving() == standby, limit=LIMIT_S)
            return {"outage_s": client.outage_s(standby)}

    def close(self) -> None:
        self.stage = None
        self.cleanup.close()

    def _set_up(self) -> Stage:
        manager = IpmiHa() if self.series.is_ours else IpmiPacemaker(self.series.timeout_ms // 1000)
        before = dict(os.environ)
        self.cleanup.callback(os.environ.update, before)
        self.cleanup.callback(os.environ.clear)
        os.environ["HA_PACKAGE"] = find_package(self.settings)
        roots.select(13)
        self.stage = Stage(self.prefix, Layout("", Web(), 2, manager=manager), self.cleanup)
        self.stage.set_up()
        return self.stage


def _settled_active(stage: Stage) -> str:
    return stage.serving() if stage.manager.is_prepared(stage) else ""
