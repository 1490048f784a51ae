# SPDX-License-Identifier: BSD-3-Clause
"""The base class of the tests that run clusters of bulwark-notes."""
import os
import pathlib
import re
import unittest

from nodes import Launched, sized, until
from notes import ask_all

PROGRAM = os.environ["NOTES"]
PATIENT = ["--election-timeout-ms", 2000, "--timeout-ms", 2000]
ON_DISK = ["--keys-on-disk", "--storage-memory-mib", 32]


class NotesCase(unittest.TestCase):
    def launch(self, nodes, *options):
        self.cluster = Launched(PROGRAM, nodes, *PATIENT, http=False)
        self.cluster.up[:0] = options
        self.nodes = nodes
        self.enterContext(self.cluster)

    def cli(self, command, *words, code=0):
        result = self.cluster.run(command, *words, seconds=sized(120, 600))
        self.assertIn(code, (None, result.returncode), result.stdout + result.stderr)
        return result.stdout + result.stderr

    def ask(self, form, keys):
        return ask_all(self.cluster, [form.format(f"k{key}") for key in keys], self.nodes)

    def expect(self, version, keys):
        self.assertEqual(set(self.ask("G {}", keys)), {str(version)})

    def path(self, *names):
        return pathlib.Path(self.cluster.folder.name, "c", *names)

    def wait_for_move(self):
        until(lambda: re.search(r"bulwark_keyed_on_disk\{.*\} 1", self.cli("metrics", code=None)), "the keys are on disk")
