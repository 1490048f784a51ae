// SPDX-License-Identifier: BSD-3-Clause
// Who hears whom.
import {h} from './dom.js';
import {toneOf} from './nodes.js';
import {hint, panel} from './parts.js';
import {counted, listed, span} from './words.js';

const namedMax = 12, linesMax = 300;

/** @param {Look} look */
export function linksView(look) {
  const count = look.nodes.length, isNamed = count <= namedMax;
  const places = new Map(look.nodes.map((one, at) => {
    const angle = 2 * Math.PI * at / count;
    return [one.id, count === 1 ? [100, 100] : [100 + 80 * Math.sin(angle), 103 - 80 * Math.cos(angle)].map(Math.round)];
  }));
  /** @type {Map<string, {ends: string[], isWell: boolean}>} */
  const lines = new Map();
  /** Who does not hear each. @type {Map<string, string[]>} */
  const unheard = new Map();
  let slowest = 0;
  for (const node of look.nodes)
    for (const peer of node.peers.filter(one => places.has(one.id))) {
      const ends = [node.id, peer.id].sort(), isWell = peer.state === 'up';
      if (!isWell) unheard.set(peer.id, [...unheard.get(peer.id) ?? [], node.id]);
      else slowest = Math.max(slowest, peer.rtt_ms);
      if (!isWell || (isNamed && !lines.has(ends.join()))) lines.set(ends.join(), {ends, isWell});
    }
  const ring = h('svg.ring', {viewBox: '0 0 200 200', 'aria-hidden': true},
    [...lines].slice(0, linesMax).map(([key, {ends, isWell}]) => {
      const [[x1, y1], [x2, y2]] = ends.map(one => places.get(one) ?? []);
      return h('line', {key, x1, y1, x2, y2, class: isWell ? null : 'broken'});
    }),
    look.nodes.map(node => {
      const [x, y] = places.get(node.id) ?? [];
      return h('g', {key: node.id, class: `${toneOf(node)} ${node.id === look.leader ? 'leads' : ''}`},
        h('circle', {cx: x, cy: y, r: isNamed ? 14 : 2}), isNamed && h('text', {x, y: y + 3.5}, node.id));
    }));
  const sentences = [...unheard].slice(0, 8).map(([id, by]) => h('li', {key: id}, h('strong', {}, id), ` is not heard by ${listed(by)}`));
  return panel('links', 'Who hears whom', null, ring, sentences.length > 0 ? h('ul.plain', {}, sentences)
    : hint(count === 1 ? 'There is one node.' : `All ${counted(count, 'node')} are heard, within ${span(slowest)}.`));
}
