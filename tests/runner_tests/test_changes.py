"""Which files count as changed."""

from runner.changes import GitError
from runner_tests.support import RepositoryTestCase


class ChangeTests(RepositoryTestCase):
    def test_every_kind_of_change_counts_except_in_ignored_files(self) -> None:
        for name in ("same", "edited", "deleted", "old name"):
            self.write(name, name)
        base = self.commit()
        self.git("mv", "old name", "new näme")
        self.commit()
        self.write("staged")
        self.git("add", "staged")
        self.write("edited", "other")
        (self.directory / "deleted").unlink()
        self.write("new/untracked")
        self.write("artifacts/ignored")
        expected = ["deleted", "edited", "new näme", "new/untracked", "old name", "staged"]
        self.assertEqual(expected, self.checkout.changed_since(base))

    def test_an_unknown_commit_is_named(self) -> None:
        with self.assertRaisesRegex(GitError, "'nothing' is not a commit"):
            self.checkout.changed_since("nothing")

    def test_committing_a_tested_edit_changes_nothing(self) -> None:
        self.write("file")
        snapshot = self.checkout.snapshot()
        self.commit()
        self.assertEqual([], self.checkout.changed_since_snapshot(snapshot))

    def test_undoing_a_tested_edit_is_a_change(self) -> None:
        self.write("file", "committed")
        self.commit()
        self.write("file", "tested")
        snapshot = self.checkout.snapshot()
        self.write("file", "committed")
        self.assertEqual(["file"], self.checkout.changed_since_snapshot(snapshot))
