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
  const all = {};
  for (const [name, play] of Object.entries(faults)) all[`ms until it shows ${name}`] = await play(browser);
  return all;
});

/** While it is scrolled. */
const fluency = () => withBrowser(async browser => {
  const standIn = await crowd(), page = await openPage(browser, standIn.address);
  await sleep(3000);
  const gaps = await page.evaluate(() => new Promise(then => {
    const all = [], end = performance.now() + 10000;
    const frame = last => now => {
      if (last) all.push(now - last);
      scrollTo(0, 400 + 400 * Math.sin(now / 500));
      if (now < end) requestAnimationFrame(frame(now));
      else then(all.sort((a, b) => a - b));
    };
    requestAnimationFrame(frame(0));
  }));
  standIn.end();
  return {'frames a second': gaps.length / 10, 'ms between frames, p99': gaps[Math.floor(0.99 * gaps.length)], 'ms between frames, longest': gaps.at(-1)};
});

/** The HTTP client of Node.js takes about as much of a processor as the five nodes that answer it. */
const askForLook = (address, question) => new Promise((then, fail) => {
  const {port, hostname} = new URL(address), body = JSON.stringify(question), parts = [];
  net.connect(port, hostname).on('data', one => parts.push(one)).on('error', fail).on('end', () => then(Buffer.concat(parts).toString()))
      .write(`POST /look HTTP/1.1\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`);
}).then(answer => JSON.parse(answer.slice(answer.indexOf('\r\n\r\n'))));

/** `look` asks what the page of n1 asks when its time has come. A browser would take the cores of this machine from the nodes. */
async function withFiveNodes(use) {
  const cluster = await launched('bulwark', 5);
  try {
    const [address] = await cluster.pages(), model = new Model();
    let now = Date.now();
    const look = async () => {
      const question = model.query({node: 'n1', actor: null}, now += pollIntervalMs);
      model.update(question, await askForLook(address, question), now);
    };
    await sleep(3000);
    await look();
    return await use(JSON.parse(await cluster.run('ps', '-o', 'json')), look);
  } finally {
    await cluster.end();
  }
}

const sum = all => all.reduce((a, b) => a + b);
const median = all => all.sort((a, b) => a - b)[all.length >> 1];

/** What `measure(false)` and `measure(true)` give. Which goes first is drawn, so that nothing that recurs favours one. */
const pairOf = async measure => Math.random() < 0.5 ? [await measure(false), await measure(true)] : [await measure(true), await measure(false)].reverse();

const cost = () => withFiveNodes(async (nodes, look) => {
  const seconds = 20, ticks = () => nodes.map(one => sum(readFileSync(`/proc/${one.pid}/stat`, 'utf8').split(' ').slice(13, 15).map(Number)));
  const [rest, looked] = await pairOf(async looks => {
    const before = ticks();
    for (let ms = 0; ms < 1000 * seconds; ms += pollIntervalMs) await Promise.all([sleep(pollIntervalMs), looks && look()]);
    return ticks().map((one, at) => (one - before[at]) / seconds);
  });
  const [own, ...others] = looked.map((one, at) => one - rest[at]);
  return {'% of a core without a page': rest[0], '% more at the node of the page': own, '% more at each other': sum(others) / others.length};
});

/** Keeps the node busy with puts. `use` gets a function that tells how many commands it has taken by when. */
async function underLoad(node, clients, use) {
  const port = node.resp.split(':')[1], socket = net.connect(port, '127.0.0.1');
  const load = spawn('redis-benchmark', `-p ${port} -t set -d 256 -r 10000 -c ${clients} -n 100000000 --csv`.split(' '), {stdio: 'ignore'});
  const count = async () => {
    socket.write('INFO stats\r\n');
    const [told] = await once(socket, 'data');
    if (load.exitCode !== null) throw new Error('redis-benchmark has ended');
    return {commands: Number(/total_commands_processed:(\d+)/.exec(told)[1]), ms: performance.now()};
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

/** The machine's speed changes by far more than a page costs, so the load goes on, and many short turns with and without a look alternate. */
const puts = () => withFiveNodes(async (nodes, look) => {
  const all = {};
  for (const clients of [1, 64]) await underLoad(nodes.find(one => one.role === 'leader'), clients, async count => {
    for (const [name, ms, seconds] of [['a page', pollIntervalMs, 40], ['eight pages', pollIntervalMs / 8, 10]]) {
      const pairs = [];
      while (pairs.length * 2 * ms < 1000 * seconds) pairs.push(await pairOf(async looks => {
        const before = await count();
        await Promise.all([sleep(ms), looks && look()]);
        const after = await count();
        return (after.commands - before.commands) / (after.ms - before.ms);
      }));
      all[`puts of ${clients} clients with ${name}, % more than without`] = 100 * (sum(pairs.map(([, beside]) => beside)) / sum(pairs.map(([alone]) => alone)) - 1);
    }
  });
  return all;
});

const measures = {shows, crowd: fluency, cost, puts};
const {values, positionals} = parseArgs({allowPositionals: true, options: {rounds: {type: 'string', default: '5'}}});
if (positionals.length === 0 || positionals.some(one => !(one in measures)) || !(values.rounds >= 1)) {
  console.error('expected shows, crowd, cost or puts, and perhaps --rounds N');
  process.exit(2);
}
for (const what of positionals) {
  const rounds = [];
  while (rounds.length < values.rounds) rounds.push(await measures[what]());
  for (const name in rounds[0]) {
    const all = rounds.map(one => Number(one[name].toPrecision(3)));
    console.log(`${name}: ${median(all)} (${Math.min(...all)} to ${Math.max(...all)})`);
  }
}
