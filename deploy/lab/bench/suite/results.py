"""The raw results of a run, and their JSON file."""

import json
from dataclasses import asdict, dataclass, field
from pathlib import Path

Figures = dict[str, float]


@dataclass(frozen=True)
class Settings:
    """What must stay the same when a run is continued."""

    program: str
    baseline: str
    runs: int
    lanes: int
    hosts: int
    resources: int
    large_runs: int
    rounds: int
    machine: str
    versions: dict[str, str]


@dataclass
class Cell:
    """All runs of one event with one setup."""

    runs: list[Figures] = field(default_factory=list)
    error: str = ""
    is_installed: bool = True
    has_overlapped: bool = False

    def values(self, figure: str) -> list[float]:
        return [run[figure] for run in self.runs if figure in run]


@dataclass
class Results:
    date: str
    settings: Settings
    # By "setup/event".
    cells: dict[str, Cell] = field(default_factory=dict)
    # The duration of each finished series, by its name.
    seconds: dict[str, float] = field(default_factory=dict)

    def cell(self, setup: str, event: str) -> Cell:
        return self.cells.get(f"{setup}/{event}", Cell())

    def save(self, path: Path) -> None:
        """Replaces the file atomically, so that an interruption keeps the earlier results."""
        path.parent.mkdir(parents=True, exist_ok=True)
        draft = path.with_name(f"{path.name}.new")
        draft.write_text(json.dumps(asdict(self), indent=1) + "\n", encoding="utf8")
        draft.replace(path)


def load(path: Path) -> Results:
    try:
        saved = json.loads(path.read_text(encoding="utf8"))
        cells = {key: Cell(**cell) for key, cell in saved["cells"].items()}
        return Results(saved["date"], Settings(**saved["settings"]), cells, saved["seconds"])
    except (KeyError, TypeError, ValueError) as error:
        raise ValueError(f"{path} does not contain the results of a run ({error}).") from error
