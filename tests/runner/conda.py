"""Installs pinned versions of programs that Debian 12 lacks, from conda-forge."""

import shutil
from dataclasses import dataclass
from pathlib import Path

from runner.paths import ARTIFACTS
from runner.stage import Stage, StageError


class NoInstallerError(StageError):
    """Neither micromamba, mamba nor conda is on the PATH."""


@dataclass(frozen=True)
class Environment:
    prefix: Path
    packages: tuple[str, ...]

    def program(self, name: str) -> Path:
        return self.prefix / "bin" / name

    def install(self, stage: Stage) -> None:
        """Does nothing if exactly these packages are installed."""
        wanted = " ".join(self.packages)
        stamp = self.prefix / "installed.txt"
        if stamp.exists() and stamp.read_text(encoding="utf8") == wanted:
            return
        installer = next(filter(None, map(shutil.which, ("micromamba", "mamba", "conda"))), None)
        if installer is None:
            raise NoInstallerError(
                f"Missing from conda-forge: {wanted}.\n"
                "Put micromamba, mamba or conda on the PATH, and ./test will install them."
            )
        shutil.rmtree(self.prefix, ignore_errors=True)
        channel = ("--override-channels", "-c", "conda-forge")
        try:
            stage.check(installer, "create", "-qy", "-p", self.prefix, *channel, *self.packages)
        except StageError as error:
            raise StageError(f"{error}\nCould not install from conda-forge: {wanted}.") from error
        stamp.write_text(wanted, encoding="utf8")


LINTERS = Environment(
    ARTIFACTS / "linters", ("python=3.11", "ruff=0.16.9", "mypy=2.3.0", "shellcheck=0.11.0", "biome=2.4.10")
)
# Outside the checkout, because the server runs as the user mysql, which may not read a home directory.
MYSQL = Environment(Path("/var/cache/ha-test/mysql"), ("mysql-server=8.4.2",))
MINIO = Environment(ARTIFACTS / "minio", ("minio-server=2025.01.20.14.49.07",))
# The generation of RHEL 8.
OLD_LIBRARIES = Environment(
    ARTIFACTS / "old-libraries", ("sysroot_linux-64=2.28", "openssl=1.1.1w", "libstdcxx=16.2.0")
)
# Two major versions of one build, for pg_upgrade.
POSTGRES = tuple(
    Environment(Path(f"/var/cache/ha-test/postgresql-{version[:2]}"), (f"postgresql={version}",))
    for version in ("16.14", "17.10")
)
