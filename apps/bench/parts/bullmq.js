// SPDX-License-Identifier: BSD-3-Clause
// This is the baseline for jobs: node bullmq.js PORT JOBS AT_ONCE WORKERS. It prints the jobs per second,
// from the first submission to the last completion. As in bulwark, jobs have IDs and results and are kept
// after completion.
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
    const numbers = Array.from({ length: Math.min(atOnce, jobs - first) }, (_, index) => first + index);
    await queue.addBulk(numbers.map((number) => ({ name: "doubling", data: { number }, opts: { jobId: `j${number}` } })));
  }
  while ((await queue.getCompletedCount()) < jobs) await new Promise((resolve) => setTimeout(resolve, 10));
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
