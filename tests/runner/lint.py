"""Lints every Python, shell and JavaScript file that tests/lint/exempt.txt does not list."""

import os
import re
from collections.abc import Iterator
from pathlib import Path

from runner.conda import LINTERS, NoInstallerError
from runner.paths import ARTIFACTS, ROOT, TESTS
from runner.stage import Stage, StageError

SKIPPED_DIRECTORIES = {".git", "artifacts", "bin", "obj", "node_modules", "TestResults"}
SUFFIXES = {".py": "python", ".sh": "shell", ".bash": "shell", ".js": "js", ".mjs": "js", ".cjs": "js"}
SHEBANGS = {rb"#!.*\bpython": "python", rb"#!.*\b(ba|da)?sh\b": "shell"}
# A linted file may call an exempt one. mypy checks the names and the number of arguments, and not the exempt file.
OF_EXEMPT_FILES = ("--follow-imports=silent", "--allow-untyped-calls")
COMMANDS = (
    ("python", "ruff", "check", "--no-cache", "--config", "tests/lint/ruff.toml"),
    ("python", "mypy", "--strict", "--scripts-are-modules", *OF_EXEMPT_FILES, "--cache-dir", str(ARTIFACTS / "mypy")),
    ("shell", "shellcheck"),
    ("js", "biome", "lint", "--error-on-warnings", "--config-path", "tests/lint/biome.json"),
)


def lint(stage: Stage, skips_fail: bool) -> None:
    try:
        LINTERS.install(stage)
    except NoInstallerError as error:
        if skips_fail:
            raise
        stage.remarks.append(f"   SKIPPED lint: {error}")
        stage.skipped += 1
        return
    lines = (TESTS / "lint/exempt.txt").read_text(encoding="utf8").splitlines()
    exempt = {line for line in lines if not line.startswith("#")}
    languages = {name: _language(ROOT / name) for name in _files()}
    problems = [
        f"tests/lint/exempt.txt lists {name}, which does not exist. Update or remove the line."
        for name in sorted(exempt - languages.keys())
    ]
    for language, linter, *options in COMMANDS:
        if files := sorted(name for name in languages.keys() - exempt if languages[name] == language):
            status, output = stage.run(LINTERS.program(linter), *options, *files)
            if status != 0:
                problems.append(f"{linter}:\n{output}")
    if problems:
        raise StageError("\n".join([*problems, "To repeat: ./test lint"]))


def _files() -> Iterator[str]:
    for directory, subdirectories, names in os.walk(ROOT):
        subdirectories[:] = [name for name in subdirectories if name not in SKIPPED_DIRECTORIES]
        yield from (str(Path(directory, name).relative_to(ROOT)) for name in names)


def _language(path: Path) -> str | None:
    if path.suffix in SUFFIXES or not path.is_file():
        return SUFFIXES.get(path.suffix)
    with path.open("rb") as file:
        first_line = file.readline(200)
    return next((language for pattern, language in SHEBANGS.items() if re.match(pattern, first_line)), None)
