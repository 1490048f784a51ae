// SPDX-License-Identifier: BSD-3-Clause
// Real clusters on loopback, and Chromium.
import {execFile, spawn} from 'node:child_process';
import {once} from 'node:events';
import {mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {createRequire} from 'node:module';
import net from 'node:net';
import {tmpdir} from 'node:os';
import {setTimeout as sleep} from 'node:timers/promises';
import {promisify} from 'node:util';

export const require = createRequire(new URL('../../apps/platform/dashboard/web/', import.meta.url));
export const bin = process.env.BULWARK_BIN ?? new URL('../../build/release/bin', import.meta.url).pathname;

const patience = Number(process.env.BULWARK_PATIENCE_MS ?? 60000);

export async function until(look, what) {
  for (const end = Date.now() + patience; Date.now() < end; await sleep(50)) {
    const found = await (async () => look())().catch(() => null);
    if (found) return found;
  }
  throw new Error(`not in time: ${what}`);
}

/** Claims a block of ports by listening at its first one, as tests/cluster/parts/nodes.py does. */
async function freeBase() {
  const isFree = port => new Promise(then => {
    const server = net.createServer().once('error', () => then(false)).listen(port, '127.0.0.1', () => server.close(() => then(true)));
  });
  return until(async () => {
    const base = 12000 + 200 * Math.floor(30 * Math.random());
    await once(net.createServer().listen(base, '127.0.0.1').unref(), 'listening');
    return (await Promise.all([0, 100, 110, 120].flatMap(kind => [1, 2, 3, 4, 5].map(node => isFree(base + kind + node))))).every(Boolean) && base;
  }, 'free ports');
}

/** One line to a port, and the first that comes back. */
export async function say(port, line) {
  const socket = net.connect(port, '127.0.0.1');
  socket.write(`${line}\n`);
  const [answer] = await once(socket, 'data');
  socket.destroy();
  return String(answer).trim();
}

/** By `up`. `options` gives those of the nodes, by the base port. */
export async function launched(program = 'bulwark', nodes = 3, options = () => []) {
  const folder = mkdtempSync(`${tmpdir()}/bulwark-page-`), base = await freeBase();
  const run = async (command, ...words) =>
    (await promisify(execFile)(`${bin}/${program}`, [...command.split(' '), '--dir', folder, '--timeout', 5000, ...words].map(String))).stdout.trim();
  const greeting = await run('up', '--nodes', nodes, '--base-port', base, '--detach', '--', ...options(base));
  return {
    base, folder, run, greeting,
    pages: async (...words) => JSON.parse(await run('page', '-o', 'json', ...words)).pages,
    log: node => readFileSync(`${folder}/${node}.log`, 'utf8'),
    end: () => run('down').finally(() => rmSync(folder, {recursive: true})),
  };
}

/** Three nodes by hand, whose links pass through this process, so that one can be cut off while all its ports stay open. */
export async function cabled() {
  const folder = mkdtempSync(`${tmpdir()}/bulwark-page-`), base = await freeBase(), numbers = [1, 2, 3], wires = new Set(), relays = [];
  let cutOff = 0;
  const follow = wire => wire.sockets.forEach(one => wire.ends.includes(cutOff) ? one.pause() : one.resume());
  async function relay(from, to) {
    const server = net.createServer({noDelay: true}, near => {
      const wire = {ends: [from, to], sockets: [near, net.connect({port: base + to, host: '127.0.0.1', noDelay: true})]};
      const drop = () => { wires.delete(wire); wire.sockets.forEach(one => one.destroy()); };
      wire.sockets.forEach((one, at) => one.on('data', data => wire.sockets[1 - at].write(data)).on('error', drop).on('close', drop));
      wires.add(wire);
      follow(wire);
    }).listen(0, '127.0.0.1');
    relays.push(server);
    await once(server, 'listening');
    return `${to}=127.0.0.1:${server.address().port}`;
  }
  const processes = await Promise.all(numbers.map(async node => {
    const peers = await Promise.all(numbers.filter(other => other !== node).map(other => relay(node, other)));
    return spawn(`${bin}/bulwark`, ['node', '--id', node, '--listen', `127.0.0.1:${base + node}`, '--peers', peers, '--resp', `127.0.0.1:${base + 100 + node}`,
                                    '--monitor', `127.0.0.1:${base + 110 + node}`, '--data', `${folder}/n${node}`].map(String), {stdio: 'ignore'});
  }));
  const pages = numbers.map(node => `http://127.0.0.1:${base + 110 + node}/`);
  for (const one of pages) await until(async () => (await fetch(`${one}readyz`)).ok, `${one} is ready`);
  return {
    pages: async () => pages,
    /** 0: none. */
    cut(node) { cutOff = node; wires.forEach(follow); },
    async end() {
      await Promise.all(processes.map(one => one.kill('SIGKILL') && once(one, 'exit')));
      for (const wire of wires) wire.sockets.forEach(one => one.destroy());
      relays.forEach(one => one.close());
      rmSync(folder, {recursive: true});
    },
  };
}

/** It can look up no name, so nothing leaves this machine. */
export const startBrowser = () => require('playwright-core').chromium.launch({
  executablePath: '/usr/bin/chromium', args: ['--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1', '--disable-quic', '--disable-gpu']});

/** `faults` gathers what must never happen: errors, and requests to other hosts. */
export async function openPage(browser, address, options = {}) {
  const page = await (await browser.newContext({viewport: {width: 1280, height: 900}, ...options})).newPage();
  page.setDefaultTimeout(patience);
  page.faults = [];
  page.on('pageerror', problem => page.faults.push(problem.stack));
  page.on('console', said => said.type() === 'error' && !said.text().startsWith('Failed to load') && page.faults.push(said.text()));
  page.on('request', asked => new URL(asked.url()).hostname === '127.0.0.1' || page.faults.push(asked.url()));
  page.shows = (selector, pattern) => until(() => page.evaluate(([where, source]) => new Promise(then => {
    const end = performance.now() + 1000;
    const look = () => new RegExp(source).test(document.querySelector(where)?.textContent ?? '') ? then(true) : performance.now() > end ? then(false) : requestAnimationFrame(look);
    look();
  }), [selector, pattern.source]), `${selector} shows ${pattern}`).catch(async problem => {
    throw new Error(`${problem.message}; it shows: ${await page.locator(selector).allTextContents()}; ${page.faults}`);
  });
  await page.goto(address);
  await page.waitForSelector('.tree');
  return page;
}
