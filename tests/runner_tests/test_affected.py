"""The rules of the table of paths, and whether tests/affected.txt agrees with the sources."""

import re
import unittest

from runner.affected import AffectedAreas
from runner.errors import UsageError
from runner.paths import ROOT, TESTS
from runner_tests.support import SUITES

TABLE = """
# A comment.
src/Sim/*   sim
slow = sim rivals
src/*       all -slow
lab/*       Ha.Lab.Tests
*.md        none
"""


class RuleTests(unittest.TestCase):
    def test_the_first_matching_row_counts(self) -> None:
        for path, areas in {
            "src/Sim/deep/a.cs": "gate sim",
            "src/Node/notes.md": "gate lab",
            "lab/up": "gate lab rivals",
            "README.md": "gate",
            "unknown": "gate lab rivals sim",
        }.items():
            with self.subTest(path):
                self.assertEqual(set(areas.split()), AffectedAreas(TABLE, SUITES).of(path))

    def test_a_reason_names_an_unknown_path_first(self) -> None:
        reasons = AffectedAreas(TABLE, SUITES).reasons(["lab/up", "unknown"])
        self.assertEqual("unknown (not in tests/affected.txt) and 1 more changed", reasons["lab"])

    def test_no_change_affects_nothing(self) -> None:
        self.assertEqual({}, AffectedAreas(TABLE, SUITES).reasons([]))

    def test_a_wrong_row_is_reported_with_its_line(self) -> None:
        for text in ("\na/* labs", "\na/* all -labs", "\na/*"):
            with self.subTest(text), self.assertRaisesRegex(UsageError, "affected.txt:2: "):
                AffectedAreas(text, SUITES)


class CommittedTableTests(unittest.TestCase):
    def setUp(self) -> None:
        self.table = AffectedAreas.read()

    def test_a_test_file_affects_the_areas_of_its_tests(self) -> None:
        for file in TESTS.glob("Ha.*/**/*Tests.cs"):
            path = str(file.relative_to(ROOT))
            areas = set(re.findall(r'"Tier", "(?:full|release)/([\w-]+)"', file.read_text(encoding="utf8")))
            self.assertEqual(set(), areas - self.table.of(path), f"Add these areas to {path} in tests/affected.txt.")

    def test_a_page_that_a_script_reads_affects_the_areas_of_that_script(self) -> None:
        for file in (TESTS / "Ha.Lab.Tests/manual").rglob("*.txt"):
            areas = self.table.of(str(file.relative_to(ROOT)))
            for page in re.findall(r"/usr/share/doc/ha/(docs/[\w-]+\.md)", file.read_text(encoding="utf8")):
                self.assertFalse(areas - self.table.of(page), f"Add these areas to {page} in tests/affected.txt.")

    def test_each_row_for_the_product_matches_a_file(self) -> None:
        sources = [path for path in ROOT.glob("src/**/*.*") if not {"bin", "obj"} & set(path.relative_to(ROOT).parts)]
        used = {rule.pattern for path in sources if (rule := self.table.rule_for(str(path.relative_to(ROOT))))}
        rows = set(re.findall(r"^src/\S+", (TESTS / "affected.txt").read_text(encoding="utf8"), re.M))
        self.assertEqual(set(), rows - used, "Correct or delete these rows of tests/affected.txt.")

    def test_a_lab_module_affects_the_areas_of_its_importers(self) -> None:
        lab = ROOT / "deploy/lab"
        for file in lab.rglob("*"):
            path = str(file.relative_to(ROOT))
            rule = self.table.rule_for(path)
            # The last row for the lab says nothing about where a script really runs.
            if not file.is_file() or file.suffix == ".pyc" or not rule or rule.pattern == "deploy/lab/*":
                continue
            for source, names in re.findall(r"^from ([\w.]+) import (.*)", file.read_text(encoding="utf8"), re.M):
                for name in (source, *(f"{source}.{one}" for one in names.split(", "))):
                    if (ROOT / (module := f"deploy/lab/{name.replace('.', '/')}.py")).exists():
                        missing = rule.areas - self.table.of(module)
                        self.assertFalse(missing, f"{path} imports {module}. Add these areas in tests/affected.txt.")

    def test_each_row_for_the_lab_matches_a_file(self) -> None:
        files = (str(path.relative_to(ROOT)) for path in ROOT.glob("deploy/lab/**/*") if path.is_file())
        used = {rule.pattern for path in files if (rule := self.table.rule_for(path))}
        rows = set(re.findall(r"^deploy/lab/\S+", (TESTS / "affected.txt").read_text(encoding="utf8"), re.M))
        self.assertEqual(set(), rows - used, "Correct or delete these rows of tests/affected.txt.")
