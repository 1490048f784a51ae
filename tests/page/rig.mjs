// SPDX-License-Identifier: BSD-3-Clause
// Starts real clusters on loopback, and Chromium.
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

const timeoutMs = Number(process.env.BULWARK_PATIENCE_MS ?? 60000);

export async function until(condition, description) {
  for (const deadline = Date.now() + timeoutMs; Date.now() < deadline; await sleep(50)) {
    const result = await (async () => condition())().catch(() => null);
    if (result) return result;
  }
  throw new Error(`not in time: ${description}`);
}

/** Claims a block of ports by listening at its first one, as tests/cluster/parts/nodes.py does. */
async function freeBase() {
  const isFree = port => new Promise(resolve => {
    const server = net.createServer().once('error', () => resolve(false)).listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
  return until(async () => {
    const base = 12000 + 200 * Math.floor(30 * Math.random());
    await once(net.createServer().listen(base, '127.0.0.1').unref(), 'listening');
    return (await Promise.all([0, 100, 110, 120].flatMap(kind => [1, 2, 3, 4, 5].map(node => isFree(base + kind + node))))).every(Boolean) && base;
  }, 'free ports');
}

/** Sends a line to a port, and returns the first reply. */
export async function say(port, line) {
  const socket = net.connect(port, '127.0.0.1');
  socket.write(`${line}\n`);
  const [answer] = await once(socket, 'data');
  socket.destroy();
  return String(answer).trim();
}

/** Starts a cluster with `up`. `options` maps the base port to the options of the nodes. */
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

/** Starts three nodes whose links pass through this process, so that a node can be cut off while all its ports stay open. */
export async function cabled() {
  const folder = mkdtempSync(`${tmpdir()}/bulwark-page-`), base = await freeBase(), numbers = [1, 2, 3], wires = new Set(), relays = [];
  let cutOff = 0;
  const follow = wire => {
    for (const socket of wire.sockets) {
      if (wire.ends.includes(cutOff)) {
        socket.pause();
      } else {
        socket.resume();
      }
    }
  };
  async function relay(from, to) {
    const server = net.createServer({noDelay: true}, near => {
      const wire = {ends: [from, to], sockets: [near, net.connect({port: base + to, host: '127.0.0.1', noDelay: true})]};
      const drop = () => { wires.delete(wire); wire.sockets.forEach(socket => socket.destroy()); };
      wire.sockets.forEach((socket, index) => socket.on('data', data => wire.sockets[1 - index].write(data)).on('error', drop).on('close', drop));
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
  for (const url of pages) await until(async () => (await fetch(`${url}readyz`)).ok, `${url} is ready`);
  return {
    pages: async () => pages,
    /** Cuts off the node. Zero heals the partition. */
    cut(node) { cutOff = node; wires.forEach(follow); },
    async end() {
      await Promise.all(processes.map(child => child.kill('SIGKILL') && once(child, 'exit')));
      for (const wire of wires) wire.sockets.forEach(socket => socket.destroy());
      relays.forEach(server => server.close());
      rmSync(folder, {recursive: true});
    },
  };
}

/** The browser cannot resolve names, so nothing leaves this machine. */
export const startBrowser = () => require('playwright-core').chromium.launch({
  executablePath: '/usr/bin/chromium', args: ['--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1', '--disable-quic', '--disable-gpu']});

/** `faults` gathers what must never happen: errors, and requests to other hosts. */
export async function openPage(browser, address, options = {}) {
  const page = await (await browser.newContext({viewport: {width: 1280, height: 900}, ...options})).newPage();
  page.setDefaultTimeout(timeoutMs);
  page.faults = [];
  page.on('pageerror', problem => page.faults.push(problem.stack));
  page.on('console', message => message.type() === 'error' && !message.text().startsWith('Failed to load') && page.faults.push(message.text()));
  page.on('request', request => new URL(request.url()).hostname === '127.0.0.1' || page.faults.push(request.url()));
  page.shows = (selector, pattern) => until(() => page.evaluate(([target, source]) => new Promise(resolve => {
    const deadline = performance.now() + 1000;
    const poll = () => {
      const matches = new RegExp(source).test(document.querySelector(target)?.textContent ?? '');
      if (matches || performance.now() > deadline) {
        resolve(matches);
      } else {
        requestAnimationFrame(poll);
      }
    };
    poll();
  }), [selector, pattern.source]), `${selector} shows ${pattern}`).catch(async problem => {
    throw new Error(`${problem.message}; it shows: ${await page.locator(selector).allTextContents()}; ${page.faults}`);
  });
  await page.goto(address);
  await page.waitForSelector('.tree');
  return page;
}
