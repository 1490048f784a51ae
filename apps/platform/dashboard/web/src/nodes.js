// SPDX-License-Identifier: BSD-3-Clause
// A card for each node.
import {h} from './dom.js';
import {bar, changeButton, sign} from './parts.js';
import {counted, exact, span} from './words.js';

const cardsMax = 10, slotsInBar = 1000;

/** @param {NodeLook} node */
export const toneOf = node => node.state === 'up' ? 'good' : node.state === 'removed' ? 'off' : node.state === 'out of reach' ? 'bad' : 'warn';

/** @param {NodeLook} node @param {number} front the highest slot that is chosen */
function facts(node, front) {
  if (node.uptime_s === undefined) return h('span.facts', {}, node.state === 'removed' ? 'not expected back' : 'gives no answer');
  const behind = front - (node.applied ?? 0);
  return [
    h('span.log', {}, h('span', {}, `log at ${exact(node.applied ?? 0)}`), behind > 100 && h('span', {}, `${exact(behind)} behind`)),
    bar(1 - behind / slotsInBar),
    h('span.facts', {}, `up ${span(1000 * node.uptime_s)} · ${counted(node.connections ?? 0, 'client')}`),
    node.cpu !== undefined && h('span.facts', {}, `${Math.round(100 * node.cpu)} % CPU · ${exact(node.memory_mib ?? 0)} MiB`)];
}

/** @param {Look} look @param {Choice} choice @param {Controls} controls */
export function nodesView(look, choice, controls) {
  const front = Math.max(...look.nodes.map(one => one.chosen ?? 0)), isDense = look.nodes.length > cardsMax;
  return h('section.nodes', {key: 'nodes', id: 'nodes', class: isDense && 'dense', 'aria-label': 'Nodes'}, look.nodes.map(node => {
    const word = node.state === 'up' ? node.role ?? 'up' : node.state, isShort = isDense && node.id !== choice.node;
    return h('button.node', {key: node.id, id: `node-${node.id}`, class: `${toneOf(node)} ${node.id === look.leader ? 'leads' : ''}`,
                             'aria-pressed': node.id === choice.node, onclick: () => controls.choose({node: node.id, actor: null})},
      h('span.name', {}, sign(toneOf(node)), h('strong', {}, node.id), ' ', h('span.role', {class: isShort && word === 'follower' && 'unseen'}, word)),
      !isShort && facts(node, front));
  }));
}

/** @param {Look} look @param {Choice} choice @param {Controls} controls */
export function nodeButtons(look, choice, controls) {
  const node = choice.node, its = look.nodes.find(one => one.id === node);
  return its?.state === 'up' && [
    its.role === 'follower' && changeButton(choice, controls, 'Let it lead', {order: {do: 'move_leader', node}, title: `Let ${node} lead?`, yes: 'Move the leader',
      text: 'Requests wait for a moment. None fails.'}),
    changeButton(choice, controls, 'Drain', {order: {do: 'drain', node}, title: `Drain ${node}?`, yes: 'Drain it',
      text: 'It hands over what it serves, and then stays down until somebody starts it again.'})];
}
