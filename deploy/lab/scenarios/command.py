"""The command lines of the scenarios and measurements."""

import argparse
import re
import sys
from collections.abc import Collection
from pathlib import Path
from typing import NoReturn

EX_USAGE, EX_UNAVAILABLE = 64, 69


def create_parser(doc: str, **names: str) -> argparse.ArgumentParser:
    """`names` is the option that names the lab, --name or --prefix, with its default."""
    layout = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser(Path(sys.argv[0]).name, description=doc, formatter_class=layout)
    for option, default in names.items():
        parser.add_argument(f"--{option}", default=default, help="1 to 4 small letters")
    return parser


def stop(text: object, code: int = 1) -> NoReturn:
    print(f"{Path(sys.argv[0]).name}: {text}", file=sys.stderr)
    sys.exit(code)


def require(*lacks: str) -> None:
    """Ends the program with the first text that is not empty."""
    for text in filter(None, lacks):
        stop(text, EX_UNAVAILABLE)


class Options(dict[str, str]):
    """The options of a script whose `doc` is its whole help. `words` are the arguments and flags that it was given."""

    def __init__(self, doc: str, defaults: dict[str, str], allowed: Collection[str] = ()) -> None:
        super().__init__(defaults)
        self.words: list[str] = []
        given = sys.argv[1:]
        while given:
            word = given.pop(0)
            if word in ("-h", "--help"):
                print(doc)
                sys.exit(0)
            if word in self and given:
                self[word] = given.pop(0)
            elif word in allowed:
                self.words.append(word)
            else:
                stop(f"'{word}' is unknown, or its value is missing\n{doc}", EX_USAGE)

    def numbers(self, name: str, least: int, most: int) -> list[int]:
        parts = self[name].split(",")
        if not all(re.fullmatch(r"\d+", part) and least <= int(part) <= most for part in parts):
            stop(f"{name} takes whole numbers from {least} to {most}, not '{self[name]}'", EX_USAGE)
        return list(map(int, parts))

    def number(self, name: str, least: int, most: int) -> int:
        if "," in self[name]:
            stop(f"{name} takes one number, not '{self[name]}'", EX_USAGE)
        return self.numbers(name, least, most)[0]

    def choices(self, name: str, known: Collection[str], everything: str = "all") -> list[str]:
        chosen = known if self[name] == everything else self[name].split(",")
        return [self.choice(name, known, one) for one in chosen]

    def choice(self, name: str, known: Collection[str], part: str | None = None) -> str:
        """Checks the option's value, or a part of it."""
        if (value := self[name] if part is None else part) not in known:
            stop(f"{name} does not take '{value}'; it takes: {', '.join(known)}", EX_USAGE)
        return value
