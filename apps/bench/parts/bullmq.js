// SPDX-License-Identifier: BSD-3-Clause
// What jobs are compared with: node bullmq.js PORT JOBS AT_ONCE WORKERS. Prints the jobs a second, from the first that is
// submitted to the last that is done. Jobs have ids and results, and are kept when they are done, as bulwark's.
const { Queue, Worker } = require("bullmq");
const { fork } = require("child_process");

const [port, jobs, atOnce, workers] = process.argv.slice(2).map(Number);
const connection = { host: "127.0.0.1", port };

async function measure() {
  const worker = fork(__filename, process.argv.slice(2));
  await new Promise((ready) => worker.once("message", ready));
  const queue = new Queue("doubling", { connection });
  const began = performance.now();
  for (let first = 0; first < jobs; first += atOnce) {
    const some = Array.from({ length: Math.min(atOnce, jobs - first) }, (_, at) => first + at);
    await queue.addBulk(some.map((number) => ({ name: "doubling", data: { number }, opts: { jobId: `j${number}` } })));
  }
  while ((await queue.getCompletedCount()) < jobs) await new Promise((go) => setTimeout(go, 10));
  console.log((1000 * jobs) / (performance.now() - began));
  worker.kill("SIGKILL");
  process.exit(0);
}

if (process.send) {
  const worker = new Worker("doubling", async (job) => 2 * job.data.number, { connection, concurrency: workers });
  worker.waitUntilReady().then(() => process.send("ready"));
  process.on("disconnect", () => process.exit(0));
} else {
  measure();
}
