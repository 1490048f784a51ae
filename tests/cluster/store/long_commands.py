# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a script that runs longer than the failure timeout causes no election, and no concurrent or later write is lost.
Method: real nodes with their usual timers, and scripts that run to their limit."""
import time

from stores import NODES, Launched, StoreTest, main, repeating

SLOW = "local t = {} for i = 1, %d do t[1] = 1.5 .. 'x' end"


def endless_script(client, command):
    """Returns a script that reaches its limit after just over half a second on any machine. Two of them take longer than the failure
    timeout, but less than the request timeout. A script that writes runs on all nodes, and so takes longer on few cores."""
    iterations, times = 20_000, []
    for _ in range(5):
        began = time.monotonic()
        client.execute_command(command, SLOW % iterations, 0)
        times.append(time.monotonic() - began)
    return SLOW % (iterations * 0.5 / min(times)) + " while true do end"


class LongCommands(StoreTest):
    def test_scripts_hold_up_no_heartbeats(self):
        store = self.enterContext(Launched())
        store.await_serving()
        client, counted = store.client(store.leader()), []
        ballot = client.info("bulwark")["ballot"]
        endless = {command: endless_script(client, command) for command in ("EVAL", "EVAL_RO")}

        def bystander(node):
            node_client = store.client(node)
            return lambda: counted.append(node_client.incr("count"))

        with repeating(*map(bystander, NODES)):
            for command, as_transaction in (("EVAL", True), ("EVAL_RO", False)):
                began, pipeline = time.monotonic(), client.pipeline(transaction=as_transaction)
                for _ in range(2):
                    pipeline.execute_command(command, endless[command], 0)
                replies = pipeline.execute(raise_on_error=False)
                print(f"two of {command} took {time.monotonic() - began:.2f} s")
                self.assertEqual(["used up its" in str(reply) for reply in replies], [True, True], replies)
                counted.append(client.incr("count"))
        self.assertEqual(sorted(counted), list(range(1, len(counted) + 1)))
        self.assertEqual(client.info("bulwark")["ballot"], ballot)
        store.expect_equal_states()


if __name__ == "__main__":
    main()
