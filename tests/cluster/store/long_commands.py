# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a script that takes longer than a node may be silent costs no election, and no write beside or behind it.
Method: real nodes with their usual timers, and scripts that run to their limit."""
import time

from stores import NODES, Launched, StoreTest, main, repeating

SLOW = "local t = {} for i = 1, %d do t[1] = 1.5 .. 'x' end"


def endless_script(client, command):
    """One that meets its limit after half a second and a little, however quick the machine is: two of them are longer than a node
    may be silent, and shorter than a request may wait. A script that writes runs on all nodes, and so takes longer on few cores."""
    turns, times = 20_000, []
    for _ in range(5):
        began = time.monotonic()
        client.execute_command(command, SLOW % turns, 0)
        times.append(time.monotonic() - began)
    return SLOW % (turns * 0.5 / min(times)) + " while true do end"


class LongCommands(StoreTest):
    def test_scripts_hold_up_no_heartbeats(self):
        store = self.enterContext(Launched())
        store.await_serving()
        client, counted = store.client(store.leader()), []
        ballot = client.info("bulwark")["ballot"]
        endless = {command: endless_script(client, command) for command in ("EVAL", "EVAL_RO")}

        def bystander(node):
            its = store.client(node)
            return lambda: counted.append(its.incr("count"))

        with repeating(*map(bystander, NODES)):
            for command, as_transaction in (("EVAL", True), ("EVAL_RO", False)):
                began, both = time.monotonic(), client.pipeline(transaction=as_transaction)
                for _ in range(2):
                    both.execute_command(command, endless[command], 0)
                replies = both.execute(raise_on_error=False)
                print(f"two of {command} took {time.monotonic() - began:.2f} s")
                self.assertEqual(["used up its" in str(one) for one in replies], [True, True], replies)
                counted.append(client.incr("count"))
        self.assertEqual(sorted(counted), list(range(1, len(counted) + 1)))
        self.assertEqual(client.info("bulwark")["ballot"], ballot)
        store.expect_equal_states()


if __name__ == "__main__":
    main()
