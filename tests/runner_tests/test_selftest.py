"""How the runner counts its own tests."""

import unittest

from runner.selftest import count


class CountTests(unittest.TestCase):
    def test_the_summary_of_unittest_is_counted(self) -> None:
        for output, numbers in {
            "Ran 1 test in 0.1s\n\nOK\n": (1, 0, 0),
            "Ran 5 tests in 0.1s\n\nOK (skipped=2)\n": (3, 0, 2),
            "Ran 5 tests in 0.1s\n\nFAILED (failures=1, errors=2)\n": (2, 3, 0),
            "Ran 1 test in 0.1s\n\nFAILED (failures=4)\n": (0, 4, 0),
            "Killed\n": (0, 0, 0),
        }.items():
            with self.subTest(output):
                self.assertEqual(numbers, count(output))
