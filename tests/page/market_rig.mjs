// SPDX-License-Identifier: BSD-3-Clause
// Starts the market example, and the servers that its tests need, on loopback.
import {randomUUID} from 'node:crypto';
import {once} from 'node:events';
import http from 'node:http';
import {launched, until} from './rig.mjs';

export const webDir = new URL('../../apps/examples/market/web', import.meta.url).pathname;

/** Runs a server until the test ends, and returns its origin. */
export async function serve(context, handler) {
  const server = http.createServer(handler).listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}`;
}

/** Runs the market until the test ends. `call` acts as the user "ann", and retries on all nodes. */
export async function launchMarket(context, count, ...options) {
  const cluster = await launched('example_market', count, base => ['--http-base-port', base + 120, '--web-dir', webDir, ...options]);
  context.after(cluster.end);
  const nodes = Array.from({length: count}, (_, index) => `http://127.0.0.1:${cluster.base + 121 + index}`);
  let token = '', attempts = 0;
  const call = (method, path, body) => {
    const headers = token ? {Authorization: `Bearer ${token}`, 'Idempotency-Key': randomUUID()} : {};
    return until(async () => {
      const response = await fetch(nodes[attempts++ % count] + path, {method, headers, body: JSON.stringify(body)});
      return response.status < 500 && (await response.json() ?? {});
    }, `${method} ${path}`);
  };
  token = await call('POST', '/login', {user: 'ann'});
  return {...cluster, nodes, token, call};
}
