"""A small tier table, and a temporary git repository."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from runner.changes import Checkout
from runner.jobs import Job
from runner.tiers import Suite

UNIT = Suite("unit", "Ha.Tests", "")
SIM = Suite("full/sim", "Ha.Tests", "")
LAB = Suite("full/lab", "Ha.Lab.Tests", "")
RIVALS = Suite("release/rivals", "Ha.Lab.Tests", "")
SUITES = [UNIT, SIM, LAB, RIVALS]


def whole(suite: Suite, seconds: int = 60, threads: int | None = 1) -> Job:
    return Job(suite, suite.filter, seconds, threads=threads)


class DirectoryTestCase(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))


@unittest.skipUnless(shutil.which("git"), "needs git")
class RepositoryTestCase(DirectoryTestCase):
    def setUp(self) -> None:
        super().setUp()
        # A git hook sets GIT_DIR, which would direct these commands at the real repository.
        environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        environment |= {"GIT_CONFIG_GLOBAL": os.devnull, "GIT_CONFIG_NOSYSTEM": "1"}
        self.enterContext(mock.patch.dict(os.environ, environment, clear=True))
        self.checkout = Checkout(self.directory)
        self.git("init")
        self.write(".gitignore", "artifacts/")
        self.commit()

    def git(self, *words: str) -> None:
        identity = ("-c", "user.name=test", "-c", "user.email=test@localhost")
        subprocess.run(["git", *identity, *words], cwd=self.directory, capture_output=True, check=True)

    def write(self, path: str, text: str = "text") -> None:
        (self.directory / path).parent.mkdir(parents=True, exist_ok=True)
        (self.directory / path).write_text(text, encoding="utf8")

    def commit(self) -> str:
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message", "next")
        return self.checkout.resolve("HEAD")
