// SPDX-License-Identifier: BSD-3-Clause
// A stand-in for a cluster of 100 nodes, with 10 000 actors on the node that is shown and 1000 events a second.
import {once} from 'node:events';
import {readFileSync} from 'node:fs';
import http from 'node:http';
import {json} from 'node:stream/consumers';

const types = {js: 'text/javascript', css: 'text/css', html: 'text/html', svg: 'image/svg+xml'};
const times = (count, make) => Array.from({length: count}, (_, at) => make(at));
const actor = (id, more) => ({id, kind: 'worker', state: 'up', restarts: 0, uptime_s: 60, mailbox: 0, ...more});
const supervisor = (id, children) => actor(id, {kind: 'supervisor', strategy: 'one_for_one', children});
const tree = supervisor('root', times(10, pool => supervisor(`pool${pool}`, times(1000, at => actor(`worker${at}`)))));

function nodeAt(at, asked, ms) {
  const id = `n${at + 1}`, seen = asked.seen[id] ?? {events: 0, samples: 0}, last = Math.floor(ms / 100), second = Math.floor(ms / 1000);
  const event = number => ({kind: number % 2 ? 'restarted' : 'exited', path: `pool${at % 10}/worker${(number >> 1) * 37 % 1000}`, ago_ms: ms - 100 * number,
                            reason: {kind: 'error', text: 'out of stock'}, t_restart_ms: 0.2});
  const events = Math.min(50, last - seen.events), samples = Math.min(300, second - seen.samples);
  return {
    id, state: 'up', role: at === 0 ? 'leader' : 'follower', chosen: last, applied: last, uptime_s: ms / 1000, connections: 3, life: '1', routers: [],
    peers: times(8, step => ({id: `n${(at + step + 1) % 100 + 1}`, state: 'up', rtt_ms: 0.3})),
    events: {last, skipped: 0, list: times(events, step => event(last - events + step + 1))},
    samples: times(samples, step => ({number: second - samples + step + 1, ago_ms: 1000 * (samples - step - 1), ms: 1000, commands: 900, waits: [0, 5, 80, 800, 15]})),
    tree: asked.tree && asked.node === id ? {tree} : undefined,
  };
}

export async function crowd() {
  const began = Date.now() - 600000;
  const server = http.createServer(async (asked, answer) => {
    if (asked.url !== '/look') {
      const name = asked.url === '/' ? 'index.html' : asked.url.split('/').pop();
      return answer.setHeader('Content-Type', types[name.split('.').pop()]).end(readFileSync(new URL(`../../apps/platform/dashboard/web/src/${name}`, import.meta.url)));
    }
    const question = await json(asked).catch(problem => {
      if (asked.complete) throw problem;
    });
    if (!question) return;  // the page was closed while it asked
    const ms = Date.now() - began;
    answer.end(JSON.stringify({cluster: 'crowd', by: 'n1', program: 'bulwark', verdict: 'healthy', leader: 'n1', votes: 100, voters: 100, quorum: 51, attention: [],
      wait_bounds: [0.0001, 0.0002, 0.0005, 0.001, 0.002], names: times(1000, at => ({name: `service${at % 10}/${at}`, owner: `n${at % 100 + 1}`})),
      nodes: times(100, at => nodeAt(at, question, ms))}));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {address: `http://127.0.0.1:${server.address().port}/`, end: () => server.close().closeAllConnections()};
}
