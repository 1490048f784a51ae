// SPDX-License-Identifier: BSD-3-Clause
// Calls the market, and moves on to the next node when one fails. Behind a load balancer, one address would do.
const parameters = new URLSearchParams(location.search);
// A link must not be able to send the token to another host.
const listed = parameters.get('api')?.split(',').filter(node => URL.canParse(node) && new URL(node).hostname === location.hostname) ?? [];
const nodes = listed.length > 0 ? listed : [location.origin];
let token = '';

/** @returns {string} */
export const randomId = () => crypto.getRandomValues(new Uint32Array(3)).join('-');

/**
 * Retries are safe because all attempts have the same idempotency key.
 * @param {string} method @param {string} path @param {object} [body] @returns {Promise<any>}
 */
export async function call(method, path, body) {
  const headers = new Headers({'Content-Type': 'application/json'});
  if (token) {
    headers.set('Authorization', `Bearer ${token}`);
    headers.set('Idempotency-Key', randomId());
  }
  for (let attempt = 0; attempt < 30; attempt++) {
    const options = {method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(12000)};
    const response = await fetch(nodes[attempt % nodes.length] + path, options).catch(() => null);
    if (response?.ok) return response.json();
    if (response && response.status < 500) throw new Error((await response.json()).error);
    await new Promise(resolve => setTimeout(resolve, 50 * attempt));
  }
  throw new Error('The market does not answer.');
}

/** @param {string} user @returns {Promise<void>} */
export async function logIn(user) {
  token = await call('POST', '/login', {user});
}

/**
 * Passes each event to the handler of its name, and returns a function that unsubscribes. With `?websocket` in the page's
 * address, it uses a WebSocket instead of server-sent events.
 * @param {string} path @param {Record<string, (data: any) => void>} handlers @param {(node: string | null) => void} onConnection
 * @returns {() => void}
 */
export function subscribe(path, handlers, onConnection) {
  /** @type {WebSocket | EventSource} */
  let source;
  let attempt = 0, isWanted = true, silenceTimer = 0;
  /** An idle stream sends `alive` every 15 seconds. @param {string} name @param {unknown} [data] */
  const receive = (name, data) => {
    clearTimeout(silenceTimer);
    silenceTimer = setTimeout(reconnect, 20000);
    handlers[name]?.(data);
  };
  const reconnect = () => {
    clearTimeout(silenceTimer);
    if (source instanceof WebSocket) source.onclose = null;
    source.close();
    if (!isWanted) return;
    onConnection(null);
    setTimeout(connect, 300);
  };
  const connect = () => {
    if (!isWanted) return;
    const node = nodes[attempt++ % nodes.length] ?? '', url = `${node}${path}?access_token=${token}`;
    if (parameters.has('websocket')) {
      source = new WebSocket(url.replace('http', 'ws'));
      source.onmessage = message => {
        const {event, data} = JSON.parse(message.data);
        receive(event, data);
      };
      source.onclose = reconnect;
    } else {
      source = new EventSource(url);
      for (const name of ['alive', ...Object.keys(handlers)]) source.addEventListener(name, message => receive(name, JSON.parse(message.data)));
      source.onerror = reconnect;
    }
    source.onopen = () => onConnection(node);
    receive('alive');
  };
  connect();
  return () => {
    isWanted = false;
    source.close();
  };
}
