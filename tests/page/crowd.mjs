// SPDX-License-Identifier: BSD-3-Clause
// Mocks a cluster of 100 nodes, with 10 000 actors on the selected node and 1000 events a second. Like older releases, it lacks /query.
import {once} from 'node:events';
import {readFileSync} from 'node:fs';
import http from 'node:http';
import {json} from 'node:stream/consumers';

const types = {js: 'text/javascript', css: 'text/css', html: 'text/html', svg: 'image/svg+xml'};
const times = (count, make) => Array.from({length: count}, (_, index) => make(index));
const actor = (id, overrides) => ({id, kind: 'worker', state: 'up', restarts: 0, uptime_s: 60, mailbox: 0, ...overrides});
const supervisor = (id, children) => actor(id, {kind: 'supervisor', strategy: 'one_for_one', children});
const tree = supervisor('root', times(10, pool => supervisor(`pool${pool}`, times(1000, index => actor(`worker${index}`)))));

function nodeAt(index, query, ms) {
  const id = `n${index + 1}`, seen = query.seen[id] ?? {events: 0, samples: 0}, last = Math.floor(ms / 100), second = Math.floor(ms / 1000);
  const event = number => ({kind: number % 2 ? 'restarted' : 'exited', path: `pool${index % 10}/worker${(number >> 1) * 37 % 1000}`, ago_ms: ms - 100 * number,
                            reason: {kind: 'error', text: 'out of stock'}, t_restart_ms: 0.2});
  const events = Math.min(50, last - seen.events), samples = Math.min(300, second - seen.samples);
  return {
    id, state: 'up', role: index === 0 ? 'leader' : 'follower', chosen: last, applied: last, uptime_s: ms / 1000, connections: 3, life: '1', routers: [],
    peers: times(8, step => ({id: `n${(index + step + 1) % 100 + 1}`, state: 'up', rtt_ms: 0.3})),
    events: {last, skipped: 0, list: times(events, step => event(last - events + step + 1))},
    samples: times(samples, step => ({number: second - samples + step + 1, ago_ms: 1000 * (samples - step - 1), ms: 1000, commands: 900, waits: [0, 5, 80, 800, 15]})),
    tree: query.tree && query.node === id ? {tree} : undefined,
  };
}

export async function crowd() {
  const began = Date.now() - 600000;
  const server = http.createServer(async (request, response) => {
    if (request.url === '/query') return response.writeHead(400).end('expected GET, or POST for /look or /change');
    if (request.url !== '/look') {
      const name = request.url === '/' ? 'index.html' : request.url.split('/').pop();
      return response.setHeader('Content-Type', types[name.split('.').pop()]).end(readFileSync(new URL(`../../apps/platform/dashboard/web/src/${name}`, import.meta.url)));
    }
    const query = await json(request).catch(problem => {
      if (request.complete) throw problem;
    });
    if (!query) return;  // The page was closed during the request.
    const ms = Date.now() - began;
    response.end(JSON.stringify({cluster: 'crowd', by: 'n1', program: 'bulwark', verdict: 'healthy', leader: 'n1', votes: 100, voters: 100, quorum: 51, attention: [],
      wait_bounds: [0.0001, 0.0002, 0.0005, 0.001, 0.002], names: times(1000, index => ({name: `service${index % 10}/${index}`, owner: `n${index % 100 + 1}`})),
      nodes: times(100, index => nodeAt(index, query, ms))}));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {address: `http://127.0.0.1:${server.address().port}/`, end: () => server.close().closeAllConnections()};
}
