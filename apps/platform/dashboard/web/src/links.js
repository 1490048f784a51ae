// SPDX-License-Identifier: BSD-3-Clause
// Shows the connectivity between the nodes.
import {h} from './dom.js';
import {toneOf} from './nodes.js';
import {hint, panel} from './widgets.js';
import {counted, listed, duration} from './format.js';

const namedMax = 12, linesMax = 300;

/** @param {ClusterReport} report */
export function linksView(report) {
  const count = report.nodes.length, isNamed = count <= namedMax;
  const positions = new Map(report.nodes.map((node, index) => {
    const angle = 2 * Math.PI * index / count;
    return [node.id, count === 1 ? [100, 100] : [100 + 80 * Math.sin(angle), 103 - 80 * Math.cos(angle)].map(Math.round)];
  }));
  /** @type {Map<string, {pair: string[], isUp: boolean}>} */
  const lines = new Map();
  /** Maps each node to the nodes that cannot reach it. @type {Map<string, string[]>} */
  const unreachable = new Map();
  let slowest = 0;
  for (const node of report.nodes)
    for (const peer of node.peers.filter(other => positions.has(other.id))) {
      const pair = [node.id, peer.id].sort(), isUp = peer.state === 'up';
      if (!isUp) unreachable.set(peer.id, [...unreachable.get(peer.id) ?? [], node.id]);
      else slowest = Math.max(slowest, peer.rtt_ms);
      if (!isUp || (isNamed && !lines.has(pair.join()))) lines.set(pair.join(), {pair, isUp});
    }
  const ring = h('svg.ring', {viewBox: '0 0 200 200', 'aria-hidden': true},
    [...lines].slice(0, linesMax).map(([key, {pair, isUp}]) => {
      const [[x1, y1], [x2, y2]] = pair.map(id => positions.get(id) ?? []);
      return h('line', {key, x1, y1, x2, y2, class: isUp ? null : 'broken'});
    }),
    report.nodes.map(node => {
      const [x, y] = positions.get(node.id) ?? [];
      return h('g', {key: node.id, class: `${toneOf(node)} ${node.id === report.leader ? 'leads' : ''}`},
        h('circle', {cx: x, cy: y, r: isNamed ? 14 : 2}), isNamed && h('text', {x, y: y + 3.5}, node.id));
    }));
  const sentences = [...unreachable].slice(0, 8).map(([id, observers]) => h('li', {key: id}, h('strong', {}, id), ` is unreachable from ${listed(observers)}`));
  return panel('links', 'Connectivity', null, ring, sentences.length > 0 ? h('ul.plain', {}, sentences)
    : hint(count === 1 ? 'There is one node.' : `All ${counted(count, 'node')} are connected. The slowest round trip is ${duration(slowest)}.`));
}
