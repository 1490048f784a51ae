// SPDX-License-Identifier: BSD-3-Clause
// Increments counters with node-redis, which pipelines automatically. See pipelines.py for the arguments and the output.
const {begin, report, pause} = require('./pipeline_report.js');

const {port, name, size} = begin();
const {createClient} = require('redis');
console.log('version', require('redis/package.json').version);
const client = createClient({url: `redis://127.0.0.1:${port}`});
client.on('error', () => {});

(async () => {
  await client.connect();
  for (let number = 1;; ++number) {
    const key = `${name}:${number}`;
    const replies = Array.from({length: size}, () => client.incr(key));
    const errors = (await Promise.allSettled(replies)).filter((result) => result.status === 'rejected');
    report(key, errors.length, errors.length ? `${errors[0].reason}` : '');
    await pause(10);
  }
})();
