// SPDX-License-Identifier: BSD-3-Clause
import {execFile} from 'node:child_process';
import {readFileSync} from 'node:fs';
import net from 'node:net';
import {setTimeout as sleep} from 'node:timers/promises';
import {parseArgs, promisify} from 'node:util';
import {crowd} from '../../../tests/page/crowd.mjs';
import {faults} from '../../../tests/page/faults.mjs';
import {launched, openPage, startBrowser} from '../../../tests/page/rig.mjs';
import {lookEveryMs, Model} from '../../page/src/model.js';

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

/** Asks what the page asks. A browser would take the cores of this machine from the nodes. */
async function whileLookedAt(address, model, measure) {
  let goesOn = true;
  const look = async () => {
    const question = model.question({node: 'n1', actor: null}, Date.now());
    model.take(question, await askForLook(address, question), Date.now());
  };
  await look();
  const looking = (async () => { while (goesOn) await Promise.all([sleep(lookEveryMs), look()]); })();
  return measure().finally(() => { goesOn = false; return looking; });
}

const median = all => all.sort((a, b) => a - b)[all.length >> 1];

async function cost(round) {
  const cluster = await launched('bulwark', 5);
  try {
    const [address] = await cluster.pages(), nodes = JSON.parse(await cluster.run('ps', '-o', 'json')), seconds = 20, model = new Model();
    const ticks = () => nodes.map(one => readFileSync(`/proc/${one.pid}/stat`, 'utf8').split(' ').slice(13, 15).reduce((sum, its) => sum + Number(its), 0));
    const percents = async () => {
      const before = ticks();
      await sleep(1000 * seconds);
      return ticks().map((one, at) => (one - before[at]) / seconds);
    };
    const port = nodes.find(one => one.role === 'leader').resp.split(':')[1];
    const puts = async () => Number((await promisify(execFile)('redis-benchmark', `-p ${port} -t set -d 256 -r 10000 -c 64 -n 40000 --csv`.split(' '))).stdout.trim().split('\n').pop().split('"')[3]);
    const inTurn = async (turn, measure) => {
      const looking = () => whileLookedAt(address, model, measure);
      return turn % 2 ? [await measure(), await looking()] : [await looking(), await measure()].reverse();
    };
    await sleep(3000);
    const [rest, looked] = await inTurn(round, percents), more = looked.map((one, at) => one - rest[at]), pairs = [];
    // Many short ones, as the machine's speed changes by more than a page costs.
    while (pairs.length < 15) pairs.push(await inTurn(round + pairs.length, puts));
    return {'% of a core without a page': rest[0], '% more at the node of the page': more[0], '% more at each other': more.slice(1).reduce((a, b) => a + b) / 4,
            'puts a second without a page': median(pairs.map(([alone]) => alone)), 'puts with a page, ratio': median(pairs.map(([alone, beside]) => beside / alone)),
            'puts without, to those of the pair before (the noise)': median(pairs.slice(1).map(([alone], at) => alone / pairs[at][0]))};
  } finally {
    await cluster.end();
  }
}

const measures = {shows, crowd: fluency, cost};
const {values, positionals} = parseArgs({allowPositionals: true, options: {rounds: {type: 'string', default: '5'}}});
if (positionals.length === 0 || positionals.some(one => !(one in measures)) || !(values.rounds >= 1)) {
  console.error('expected shows, crowd or cost, and perhaps --rounds N');
  process.exit(2);
}
for (const what of positionals) {
  const rounds = [];
  while (rounds.length < values.rounds) rounds.push(await measures[what](rounds.length));
  for (const name in rounds[0]) {
    const all = rounds.map(one => Number(one[name].toPrecision(3)));
    console.log(`${name}: ${median(all)} (${Math.min(...all)} to ${Math.max(...all)})`);
  }
}
