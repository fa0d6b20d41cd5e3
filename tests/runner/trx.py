"""Reads the TRX result file of `dotnet test`."""

from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree


@dataclass(frozen=True)
class Result:
    """The outcome of one test, or of one row of a theory."""

    name: str
    outcome: str
    seconds: float
    message: str
    stack_trace: str

    @property
    def is_passed(self) -> bool:
        return self.outcome == "Passed"

    @property
    def is_skipped(self) -> bool:
        return self.outcome == "NotExecuted"

    @property
    def method(self) -> str:
        """Class.Method, without the namespace and the arguments."""
        return ".".join(self.name.partition("(")[0].split(".")[-2:])


def read_results(path: Path) -> list[Result]:
    """Empty if the test host died before it wrote the file."""
    try:
        root = ElementTree.parse(path).getroot()
    except (OSError, ElementTree.ParseError):
        return []
    return [
        Result(
            element.get("testName", ""),
            element.get("outcome", ""),
            _seconds(element.get("duration", "0:0:0")),
            element.findtext("{*}Output/{*}ErrorInfo/{*}Message", ""),
            element.findtext("{*}Output/{*}ErrorInfo/{*}StackTrace", ""),
        )
        for element in root.iterfind("{*}Results/{*}UnitTestResult")
    ]


def _seconds(duration: str) -> float:
    hours, minutes, seconds = duration.split(":")
    return int(hours) * 3600 + int(minutes) * 60 + float(seconds)
