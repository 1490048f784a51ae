# SPDX-License-Identifier: BSD-3-Clause
"""Goal: backups follow the rules of S3, and keep their guarantees while a real server is slow, down or full.
Method: an awkward fake, and SeaweedFS in a network namespace that has only a loopback. That test is skipped unless `weed` is in the PATH."""
import contextlib
import json
import os
import shutil
import signal
import subprocess
import time
import unittest
import unittest.mock

from backup_case import BackupCase, Transfers
from fake_s3 import FakeS3
from islands import within
from nodes import sized, until


class Seaweed(contextlib.AbstractContextManager):
    url = "http://127.0.0.1:8333"

    def __init__(self, folder):
        self.folder, self.process = folder, None
        folder.mkdir()
        identity = {"name": "backups", "credentials": [{"accessKey": "the-key-id", "secretKey": "the-secret-key"}], "actions": ["Admin"]}
        (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
        self.start()

    def create_bucket(self):
        until(lambda: self.curl("-X", "PUT", self.url + "/bucket"), "the bucket is created")
        until(lambda: self.curl("-X", "PUT", "-d", "x", self.url + "/bucket/other"), "the server takes objects", 120)

    def __exit__(self, *_):
        self.kill()

    def curl(self, *words):
        line = ["curl", "-sf", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", "the-key-id:the-secret-key",
                "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *words]
        return subprocess.run(line, capture_output=True, check=False).returncode == 0

    def start(self, *options):
        line = ["weed", "server", "-ip=127.0.0.1", f"-dir={self.folder}", "-s3", f"-s3.config={self.folder}/s3.json", "-volume.max=50",
                "-master.volumeSizeLimitMB=64", *options]
        with open(self.folder / "output", "ab") as output:
            self.process = subprocess.Popen(line, stdout=output, stderr=output, cwd=self.folder)

    def kill(self):
        self.process.kill()
        self.process.wait()


class S3(BackupCase):
    def set_environment(self, **variables):
        others = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        self.enterContext(unittest.mock.patch.dict(os.environ, {**others, "HOME": str(self.folder), **variables}, clear=True))

    def test_paging_throttling_clock_skew_regions_and_temporary_credentials(self):
        server, credentials = self.enterContext(FakeS3()), self.folder / "credentials"
        self.set_environment()
        server.clock_offset, self.archive = -7200, "s3://bucket/shop & café+1/"

        def save_credentials():
            lines = ["\ufeff[other]", "aws_access_key_id = wrong", "", "[default]", "# A comment",
                     *map("aws_{} = {}".format, ("access_key_id", "secret_access_key", "session_token"), server.credentials)]
            (self.folder / "draft").write_text("\r\n".join(lines), encoding="utf-8")
            (self.folder / "draft").rename(credentials)

        self.launch(nodes=1)
        endpoint = ("--s3-endpoint", server.url)
        self.assertIn("no credentials for S3", self.cli("backups on", self.archive, "--key-file", self.key, *endpoint, code=1))
        save_credentials()
        options = (*endpoint, "--s3-credentials-file", credentials)
        self.assertIn("NoSuchBucket", self.cli("backups on", "s3://other", "--key-file", self.key, *options, code=1))
        self.turn_on(*options)
        self.turn_on("--s3-endpoint", server.url)  # The other options stay.
        secrets, server.credentials = server.credentials, ("second-id", "second-secret", "second-session-token")
        until(lambda: "ExpiredToken" in self.cli("backups"), "the cause is shown")
        save_credentials()
        self.store().set("number", 7)
        until(lambda: self.cli_json("backups").get("points", 0) > 4, "a listing takes several pages")
        self.next_point()
        self.cli("backups verify", "--all")
        self.cli("down")
        self.assertEqual([secret for secret in (*secrets, *server.credentials) if secret.encode() in self.all_files_of_cluster()], [])
        self.assertEqual([name for name in server.objects if not name.startswith("shop & café+1/")], [])

        (self.folder / "token").write_text("pod-token\n")
        (self.folder / ".aws").mkdir()
        (self.folder / ".aws/credentials").write_text("[other]\n")
        self.set_environment(AWS_ENDPOINT_URL=server.url, AWS_CONTAINER_CREDENTIALS_FULL_URI=server.url + "/credentials",
                             AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=str(self.folder / "token"))
        with self.restored() as restored:
            self.assertEqual(self.store(restored).get("number"), "7")

    @unittest.skipUnless(shutil.which("weed") and os.getuid() == 0, "it needs SeaweedFS and root")
    def test_every_point_is_right_although_a_real_server_is_slow_down_or_full(self):
        self.enterContext(within(None))
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        server, self.archive = self.enterContext(Seaweed(self.folder / "weed")), "s3://bucket/bank"
        server.create_bucket()
        self.set_environment(AWS_ENDPOINT_URL=server.url, AWS_ACCESS_KEY_ID="the-key-id", AWS_SECRET_ACCESS_KEY="the-secret-key")
        self.launch("BANK")
        load = Transfers(lambda client: self.cluster.lines(client + 1))

        def be_slow():
            for _ in range(4):
                server.process.send_signal(signal.SIGSTOP)
                time.sleep(4)
                server.process.send_signal(signal.SIGCONT)
                time.sleep(0.2)

        def be_down(*options):
            server.kill()
            until(lambda: "cannot connect" in self.cli("backups", code=None), "the cause is shown")
            load.await_progress()
            server.start(*options)

        def be_full():
            be_down("-volume.minFreeSpace=100")
            until(lambda: "cannot write" in self.cli("backups", code=None), "the server refuses objects", 300)
            load.await_progress()
            server.kill()
            server.start()

        def disturb_leader(command):
            leader = until(lambda: self.cli_json("status").get("leader"), "a node leads")
            self.cli(command, leader)
            time.sleep(4)
            self.cli("resume", leader, code=None)

        def split(count):
            until(lambda: self.cluster.run("partition", "--partitions", count).returncode == 0, "the partitions exist")

        with load.running():
            self.turn_on("--interval", "3s", "--base-interval", "30s", "--retention", "1h")
            for fault in (lambda: disturb_leader("kill"), be_slow, lambda: split(1), be_down, lambda: disturb_leader("pause"), lambda: split(2), be_full):
                fault()
                load.await_progress()
                self.next_point(seconds=300)
        self.cli("backups off")
        self.cli("backups verify", "--all")
        points = self.points()
        self.cli("down")
        for point in points[::-1][::sized(len(points) // 4, 1)]:
            with self.subTest(point), self.restored("--to-time", point) as restored:
                load.check(self, restored.lines(1), point)


if __name__ == "__main__":
    unittest.main()
