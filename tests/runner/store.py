"""Reads and writes the JSON files that one run leaves for the next."""

import json
import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any


def load(file: Path) -> dict[str, Any]:
    """Empty if the file is missing or damaged."""
    try:
        contents = json.loads(file.read_text(encoding="utf8"))
    except (OSError, ValueError):
        return {}
    return contents if isinstance(contents, dict) else {}


def save(file: Path, contents: Mapping[str, object]) -> None:
    """Replaces the file in one step, so that an interruption leaves the old or the new contents."""
    file.parent.mkdir(parents=True, exist_ok=True)
    written = file.with_suffix(f".{os.getpid()}.new")
    written.write_text(json.dumps(contents, indent=1, sort_keys=True) + "\n", encoding="utf8")
    written.replace(file)
