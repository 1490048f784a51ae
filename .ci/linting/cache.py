# SPDX-License-Identifier: BSD-3-Clause
"""Remembers which contents passed which checker. All checkouts of a user share the results."""
import hashlib
import os
import pathlib
import time

from .checker import Checker

EXPIRY_SECONDS = 90 * 24 * 3600  # A result that no run has used for this long is deleted.


class ResultCache:
    def __init__(self) -> None:
        cache_home = os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
        self.folder = pathlib.Path(cache_home, "bulwark/lint")
        self.results = self.folder / "passed"
        self.results.mkdir(parents=True, exist_ok=True)
        self.digests: dict[str, str] = {}
        self.backlog: set[str] = set()
        for marker in self.results.iterdir():
            if marker.stat().st_mtime < time.time() - EXPIRY_SECONDS:
                marker.unlink(missing_ok=True)

    def digest(self, name: str) -> str:
        """Reads each file once, so that an edit during the run is not recorded as checked."""
        if name not in self.digests:
            self.digests[name] = hashlib.sha256(name.encode() + b"\0" + pathlib.Path(name).read_bytes()).hexdigest()
        return self.digests[name]

    def marker(self, checker: Checker, name: str) -> pathlib.Path:
        return self.results / hashlib.sha256((checker.fingerprint + self.digest(name)).encode()).hexdigest()

    def has_passed(self, checker: Checker, name: str) -> bool:
        try:
            os.utime(self.marker(checker, name))
        except FileNotFoundError:
            return False
        return True

    def record(self, checker: Checker, name: str, has_passed: bool) -> None:
        if has_passed:
            self.marker(checker, name).touch()
        else:
            self.marker(checker, name).unlink(missing_ok=True)

    def is_cold(self) -> bool:
        return not (self.folder / "backlog").exists()

    def load_backlog(self, initial_files: set[str]) -> None:
        """The first run on a machine defines the backlog. Any other content counts as changed from then on."""
        file = self.folder / "backlog"
        if self.is_cold():
            file.write_text("\n".join(map(self.digest, initial_files)))
        self.backlog = set(file.read_text().split())

    def is_backlog(self, name: str) -> bool:
        return self.digest(name) in self.backlog
