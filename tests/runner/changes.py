"""Asks git which files have changed since a commit or since an earlier run."""

import hashlib
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path


class GitError(Exception):
    """Git is missing, the directory is not a checkout, or a commit is unknown."""


@dataclass(frozen=True)
class Snapshot:
    """The contents of a working tree: a commit, and the digest of each file that differs from it."""

    commit: str
    uncommitted: dict[str, str]


@dataclass(frozen=True)
class Checkout:
    root: Path

    def resolve(self, name: str) -> str:
        """Returns the full hash of a commit."""
        self._git("rev-parse", "--git-dir")
        try:
            return self._git("rev-parse", "--verify", "--end-of-options", f"{name}^{{commit}}").strip()
        except GitError as error:
            raise GitError(f"'{name}' is not a commit of this repository.") from error

    def changed_since(self, commit: str) -> list[str]:
        """Lists the files that differ from a commit, including untracked ones and both names of a renamed one."""
        tracked = self._git("diff", "--name-only", "--no-renames", "--relative", "-z", self.resolve(commit), "--")
        untracked = self._git("ls-files", "--others", "--exclude-standard", "-z")
        return sorted(set((tracked + untracked).split("\0")) - {""})

    def snapshot(self) -> Snapshot:
        commit = self.resolve("HEAD")
        return Snapshot(commit, {path: self._digest(path) for path in self.changed_since(commit)})

    def changed_since_snapshot(self, snapshot: Snapshot) -> list[str]:
        """Lists the files whose contents differ from the snapshot's. Committing a file does not change it."""
        paths = {*self.changed_since(snapshot.commit), *snapshot.uncommitted}
        return sorted(path for path in paths if snapshot.uncommitted.get(path) != self._digest(path))

    def _digest(self, path: str) -> str:
        file = self.root / path
        try:
            contents = os.fsencode(file.readlink()) if file.is_symlink() else file.read_bytes()
            return hashlib.sha256(contents).hexdigest() + ("x" if file.lstat().st_mode & 0o100 else "")
        except OSError:
            return "missing"

    def _git(self, *words: str) -> str:
        try:
            done = subprocess.run(["git", *words], cwd=self.root, capture_output=True, check=False)
        except OSError as error:
            raise GitError(f"Cannot run git: {error.strerror}.") from error
        if done.returncode != 0:
            reason = done.stderr.decode(errors="replace").strip().partition("\n")[0].removeprefix("fatal: ")
            raise GitError(f"git {words[0]} failed: {reason}")
        return os.fsdecode(done.stdout)
