"""The commands that README.md and docs/*.md show. Used by manual.

Each line of a block is a command, up to two blanks in a row, unless the block is marked `text` or begins as a configuration does.
In running text a command is what stands between backticks and begins with a program."""
import os
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[4]
# Beside those that a line of some block begins with, and the source's own.
PROGRAMS = (r"ha|lab|debian|sudo|apt|apt-get|dpkg|dnf|rpm|\w+ctl|curl|ssh|ip|man|dotnet|crm\w*|pcs|cibadmin|attrd_updater"
            r"|stonith_admin|corosync-\w+|keepalived|psql|pg_\w+|alter|grant|create|mariadb|mysql\w*|redis-cli|valkey-cli")
BLOCK = re.compile(r"^ *```(?P<mark>\w*)\n(?P<fenced>(?s:.*?))^ *```$|(?<=\n\n)(?P<indented>(?: {4}.*\n)+)", re.M)
CONFIGURATION = re.compile(r"\s*[\w.-]+ (\{|= )")


@dataclass(frozen=True)
class Command:
    """One form of a command. Running text may name a command by its first words alone; a block has it whole."""
    place: str
    text: str
    is_whole: bool


def forms(text: str) -> list[str]:
    """`ha a|b [-c] [-d]` is six commands: each verb by itself, and with each of the options."""
    if ", ha " in text:
        return [form for part in re.split(r", (?=ha )", text) for form in forms(part)]
    if verbs := re.search(r"[a-z]+(\|[a-z]+)+", text):
        return [form for verb in verbs[0].split("|") for form in forms(text.replace(verbs[0], verb))]
    parts = re.split(r" \[([^]]+)\]", text)
    return ["".join(part if at % 2 == 0 else f" {part}" if at == taken else "" for at, part in enumerate(parts))
            for taken in range(-1, len(parts), 2)]


def in_blocks(page: str) -> Iterator[tuple[int, str]]:
    """Where in the page a line begins, and its command."""
    for block in BLOCK.finditer(page):
        body = "indented" if block["indented"] else "fenced"
        if block["mark"] != "text" and not CONFIGURATION.match(block[body]):
            for line in re.finditer(r"(?m)^ *([^\s#].*?)(  .*)?$", block[body]):
                yield block.start(body) + line.start(), line[1]


def in_text(page: str, programs: set[str]) -> Iterator[tuple[int, str]]:
    """Where in the page a command of running text stands, and the command. A program's bare name is none, and the lab's
    is the same with its folder and without."""
    for span in re.finditer(r"`([^`]+)`", BLOCK.sub(lambda block: " " * len(block[0]), page)):
        text = " ".join(span[1].split())
        first, _, rest = re.sub(r"^(\w+=\S+ )+", "", text).partition(" ")
        is_ours = first.startswith(("./", "deploy/")) and (ROOT / first).is_file() and os.access(ROOT / first, os.X_OK)
        if is_ours or (rest and not rest.startswith("=") and (first in programs or re.fullmatch(PROGRAMS, Path(first).name))):
            yield span.start(), text.replace("deploy/lab/lab ", "lab ")


def commands(folder: Path) -> list[Command]:
    """Of the pages in a folder that is laid out as the source is."""
    pages = {path: path.read_text(encoding="utf8") for path in [folder / "README.md", *sorted(folder.glob("docs/**/*.md"))]}
    # The examples of generated pages are checked by ReferencePageTests.
    pages = {path: page for path, page in pages.items() if not page.startswith("<!-- Generated")}
    programs = {text.split()[0] for page in pages.values() for _, text in in_blocks(page)}
    found: list[Command] = []
    for path, page in pages.items():
        shown = [(at, text, True) for at, text in in_blocks(page)] + [(at, text, False) for at, text in in_text(page, programs)]
        for at, text, is_whole in sorted(shown):
            line = page.count("\n", 0, at) + 1
            found += [Command(f"{path.relative_to(folder)}:{line}", form, is_whole) for form in forms(text)]
    return found
