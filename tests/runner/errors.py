"""The error that ends a run before its first stage."""


class UsageError(Exception):
    """The command line or one of the runner's tables is wrong. The message says how to correct it."""
