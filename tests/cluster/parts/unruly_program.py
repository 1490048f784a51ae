# SPDX-License-Identifier: BSD-3-Clause
"""An external program for isolation.py, which does what the text of a request says."""
import json
import os
import subprocess
import sys
import time

time.sleep(int(os.environ.get("START_SECONDS", 0)))
print('{"ready": true}', flush=True)
while line := sys.stdin.readline(65536):
    request = json.loads(line)
    reply = {"id": request["id"], "result": 1, "error": None}
    print(json.dumps({"id": request["id"], "log": "this is no reply"}))
    match request["message"]["text"]:
        case "print":
            print("debugging")
        case "exit":
            sys.exit(3)
        case "sleep":
            time.sleep(600)
        case "wrong id":
            reply["id"] += 1
        case "wrong type":
            reply["result"] = "one"
        case "error":
            reply["error"] = "the disk is full"
        case "misspelt":
            reply["eror"] = "the disk is full"
        case "start":
            reply["result"] = subprocess.Popen(["sleep", "600"]).pid
    print(json.dumps(reply), flush=True)
