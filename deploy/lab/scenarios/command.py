"""The command lines of the scenarios and measurements."""

import argparse
import sys
from pathlib import Path


def create_parser(doc: str, **names: str) -> argparse.ArgumentParser:
    """`names` is the option that names the lab, --name or --prefix, with its default."""
    layout = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser(Path(sys.argv[0]).name, description=doc, formatter_class=layout)
    for option, default in names.items():
        parser.add_argument(f"--{option}", default=default, help="1 to 4 small letters")
    return parser
