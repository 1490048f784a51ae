// SPDX-License-Identifier: BSD-3-Clause
// BullMQ with its default settings; see job_libraries.py.
const {appendFileSync} = require('fs');
const {createInterface} = require('readline');
const {Queue, Worker} = require('bullmq');

const connection = {host: '127.0.0.1', port: Number(new URL(process.env.REDIS_URL).port)};

async function enqueue() {
  const queue = new Queue('jobs', {connection});
  for await (const line of createInterface({input: process.stdin})) {
    await queue.add('record', Number(line));
    console.log('enqueued');
  }
}

if (process.argv[2] === 'work') {
  new Worker('jobs', async job => appendFileSync(process.env.DONE_FILE, `${job.data}\n`), {connection});
} else {
  enqueue();
}
