"""Locations in the checkout."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TESTS = ROOT / "tests"
ARTIFACTS = ROOT / "artifacts"
LOGS = ARTIFACTS / "test"
# Not artifacts/ha: developers publish a framework-dependent build there, which fails beside a bundled runtime.
UNPACKED_PACKAGE = ARTIFACTS / "unpacked"
LAB_PROGRAM = UNPACKED_PACKAGE / "usr/lib/ha"
