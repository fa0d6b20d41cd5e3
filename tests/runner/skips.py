"""Which skipped tests fail a run."""

from enum import Enum

# How tests/Support/Requirements.cs begins the reason when reference data is missing.
NEEDS_REFERENCE_DATA = "needs ../shared/"


class Skips(Enum):
    ALLOWED = "allowed"
    # The reference data is not part of the repository, and a clone must be able to pass.
    ONLY_FOR_REFERENCE_DATA = "only for reference data"
    FORBIDDEN = "forbidden"

    @property
    def are_failures(self) -> bool:
        """Whether a skip for a missing program or package is a failure."""
        return self is not Skips.ALLOWED

    def allow(self, reason: str) -> bool:
        if self is Skips.ONLY_FOR_REFERENCE_DATA:
            return reason.startswith(NEEDS_REFERENCE_DATA)
        return self is Skips.ALLOWED
