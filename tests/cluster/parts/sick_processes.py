# SPDX-License-Identifier: BSD-3-Clause
"""Slows a process down for the length of a `with` block."""
import contextlib
import os
import pathlib
import signal
import threading
import time


@contextlib.contextmanager
def slow_syncs(directory, pid, milliseconds):
    """The process must have preloaded bulwark_sync_shim, with this directory in SYNC_DELAYS."""
    file = pathlib.Path(directory, str(pid))
    file.write_text(str(milliseconds))
    try:
        yield
    finally:
        file.unlink()


@contextlib.contextmanager
def freezes(pid, frozen, running):
    """Stops the process for `frozen` seconds and lets it run for `running` seconds, again and again."""
    is_over = threading.Event()

    def repeat():
        with contextlib.suppress(ProcessLookupError):
            while not is_over.is_set():
                os.kill(pid, signal.SIGSTOP)
                is_over.wait(frozen)
                os.kill(pid, signal.SIGCONT)
                time.sleep(running)

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()
