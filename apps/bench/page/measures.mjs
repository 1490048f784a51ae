// SPDX-License-Identifier: BSD-3-Clause
import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {readFileSync} from 'node:fs';
import net from 'node:net';
import {setTimeout as sleep} from 'node:timers/promises';
import {parseArgs} from 'node:util';
import {crowd} from '../../../tests/page/crowd.mjs';
import {faults} from '../../../tests/page/faults.mjs';
import {launched, openPage, startBrowser} from '../../../tests/page/rig.mjs';
import {pollIntervalMs, Model} from '../../platform/dashboard/web/src/model.js';

async function withBrowser(use) {
  const browser = await startBrowser();
  return use(browser).finally(() => browser.close());
}

const shows = () => withBrowser(async browser => {
  const figures = {};
  for (const [name, play] of Object.entries(faults)) figures[`ms until it shows ${name}`] = await play(browser);
  return figures;
});

/** Measures the frame rate while the dashboard is scrolled. */
const frameRate = () => withBrowser(async browser => {
  const mockServer = await crowd(), page = await openPage(browser, mockServer.address);
  await sleep(3000);
  const gaps = await page.evaluate(() => new Promise(resolve => {
    const intervals = [], end = performance.now() + 10000;
    const frame = last => now => {
      if (last) intervals.push(now - last);
      scrollTo(0, 400 + 400 * Math.sin(now / 500));
      if (now < end) requestAnimationFrame(frame(now));
      else resolve(intervals.sort((a, b) => a - b));
    };
    requestAnimationFrame(frame(0));
  }));
  mockServer.end();
  return {'frames a second': gaps.length / 10, 'ms between frames, p99': gaps[Math.floor(0.99 * gaps.length)], 'ms between frames, longest': gaps.at(-1)};
});

/** Uses a raw socket, because the HTTP client of Node.js needs about as much CPU as the five nodes that answer it. */
const fetchReport = (address, question) => new Promise((resolve, reject) => {
  const {port, hostname} = new URL(address), body = JSON.stringify(question), parts = [];
  net.connect(port, hostname).on('data', chunk => parts.push(chunk)).on('error', reject).on('end', () => resolve(Buffer.concat(parts).toString()))
      .write(`POST /look HTTP/1.1\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`);
}).then(answer => JSON.parse(answer.slice(answer.indexOf('\r\n\r\n'))));

/** `poll` sends the periodic request of n1's dashboard. A real browser would compete with the nodes for CPU. */
async function withFiveNodes(use) {
  const cluster = await launched('bulwark', 5);
  try {
    const [address] = await cluster.pages(), model = new Model();
    let now = Date.now();
    const poll = async () => {
      const question = model.query({node: 'n1', actor: null}, now += pollIntervalMs);
      model.update(question, await fetchReport(address, question), now);
    };
    await sleep(3000);
    await poll();
    return await use(JSON.parse(await cluster.run('ps', '-o', 'json')), poll);
  } finally {
    await cluster.end();
  }
}

const sum = numbers => numbers.reduce((a, b) => a + b);
const median = numbers => numbers.sort((a, b) => a - b)[numbers.length >> 1];

/** Returns the results of `measure(false)` and `measure(true)`. They run in random order, so that periodic effects favour neither. */
const pairOf = async measure => Math.random() < 0.5 ? [await measure(false), await measure(true)] : [await measure(true), await measure(false)].reverse();

const cost = () => withFiveNodes(async (nodes, poll) => {
  const seconds = 20, ticks = () => nodes.map(node => sum(readFileSync(`/proc/${node.pid}/stat`, 'utf8').split(' ').slice(13, 15).map(Number)));
  const [idle, polled] = await pairOf(async polls => {
    const before = ticks();
    for (let ms = 0; ms < 1000 * seconds; ms += pollIntervalMs) await Promise.all([sleep(pollIntervalMs), polls && poll()]);
    return ticks().map((usage, index) => (usage - before[index]) / seconds);
  });
  const [own, ...others] = polled.map((usage, index) => usage - idle[index]);
  return {'% of a core without a dashboard': idle[0], '% more at the node of the dashboard': own, '% more at each other node': sum(others) / others.length};
});

/** Keeps the node busy with puts. `use` gets a function that returns the number of processed commands and the time. */
async function underLoad(node, clients, use) {
  const port = node.resp.split(':')[1], socket = net.connect(port, '127.0.0.1');
  const load = spawn('redis-benchmark', `-p ${port} -t set -d 256 -r 10000 -c ${clients} -n 100000000 --csv`.split(' '), {stdio: 'ignore'});
  const count = async () => {
    socket.write('INFO stats\r\n');
    const [reply] = await once(socket, 'data');
    if (load.exitCode !== null) throw new Error('redis-benchmark has exited');
    return {commands: Number(/total_commands_processed:(\d+)/.exec(reply)[1]), ms: performance.now()};
  };
  try {
    await once(load, 'spawn');
    await sleep(1000);
    return await use(count);
  } finally {
    socket.destroy();
    load.kill();
  }
}

/** The machine's speed changes by far more than a dashboard costs, so under continuous load, many short periods with and without a poll alternate. */
const puts = () => withFiveNodes(async (nodes, poll) => {
  const figures = {};
  for (const clients of [1, 64]) await underLoad(nodes.find(node => node.role === 'leader'), clients, async count => {
    for (const [name, ms, seconds] of [['a dashboard', pollIntervalMs, 40], ['eight dashboards', pollIntervalMs / 8, 10]]) {
      const pairs = [];
      while (pairs.length * 2 * ms < 1000 * seconds) pairs.push(await pairOf(async polls => {
        const before = await count();
        await Promise.all([sleep(ms), polls && poll()]);
        const after = await count();
        return (after.commands - before.commands) / (after.ms - before.ms);
      }));
      figures[`puts of ${clients} clients with ${name}, % more than without`] = 100 * (sum(pairs.map(([, polled]) => polled)) / sum(pairs.map(([baseline]) => baseline)) - 1);
    }
  });
  return figures;
});

const measures = {shows, crowd: frameRate, cost, puts};
const {values, positionals} = parseArgs({allowPositionals: true, options: {rounds: {type: 'string', default: '5'}}});
if (positionals.length === 0 || positionals.some(name => !(name in measures)) || !(values.rounds >= 1)) {
  console.error('expected shows, crowd, cost or puts, and optionally --rounds N');
  process.exit(2);
}
for (const benchmark of positionals) {
  const rounds = [];
  while (rounds.length < values.rounds) rounds.push(await measures[benchmark]());
  for (const name in rounds[0]) {
    const samples = rounds.map(round => Number(round[name].toPrecision(3)));
    console.log(`${name}: ${median(samples)} (${Math.min(...samples)} to ${Math.max(...samples)})`);
  }
}
