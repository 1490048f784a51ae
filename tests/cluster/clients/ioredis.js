// SPDX-License-Identifier: BSD-3-Clause
// Increments counters in pipelines with ioredis. See pipelines.py for the arguments and the output.
const {begin, report, pause} = require('./pipeline_report.js');

const {port, name, size, resends} = begin();
const Redis = require('ioredis');
console.log('version', require('ioredis/package.json').version);
const client = new Redis(port, '127.0.0.1', resends ? {} : {maxRetriesPerRequest: 0});
client.on('error', () => {});

(async () => {
  for (let number = 1;; ++number) {
    const key = `${name}:${number}`;
    const pipeline = client.pipeline();
    for (let i = 0; i < size; ++i) pipeline.incr(key);
    try {
      const errors = (await pipeline.exec()).filter(([error]) => error).map(([error]) => error);
      report(key, errors.length, errors.length ? `${errors[0]}` : '');
    } catch (problem) {
      report(key, size, `${problem}`);
    }
    await pause(10);
  }
})();
