"""Checks the code blocks that the scripts for emulated hosts copy from the pages, with the shell function "block"."""

import re
from collections.abc import Iterator
from pathlib import Path

CALL = re.compile(r"(?:[:{;|]|&&) block ([a-z-]+) (?:'([^']+)'|([^\s;|]+))")
CODE_BLOCK = re.compile(r"^ *```.*?\n(.*?)^ *```", re.MULTILINE | re.DOTALL)


def missing_blocks(scripts: Path, pages: Path) -> Iterator[str]:
    """Those scripts run only before a release, so the gate must notice when a page loses such a block."""
    for script in sorted([*scripts.glob("*.txt"), *scripts.glob("storage/*.sh")]):
        for page, quoted, word in CALL.findall(script.read_text(encoding="utf8")):
            path = pages / f"docs/{page}.md"
            blocks = CODE_BLOCK.findall(path.read_text(encoding="utf8")) if path.exists() else []
            if not any((quoted or word) in block for block in blocks):
                yield f"{script.name}: docs/{page}.md has no code block with `{quoted or word}`"
