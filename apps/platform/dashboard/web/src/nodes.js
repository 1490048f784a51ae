// SPDX-License-Identifier: BSD-3-Clause
// Shows a card for each node.
import {h} from './dom.js';
import {bar, changeButton, statusIcon} from './widgets.js';
import {byteSize, counted, exact, duration} from './format.js';

const cardsMax = 10, slotsInBar = 1000;

/** @param {NodeReport} node */
export function toneOf(node) {
  switch (node.state) {
    case 'up': return 'good';
    case 'removed': return 'off';
    case 'out of reach': return 'bad';
    default: return 'warn';
  }
}

/** @param {NodeReport} node */
function absenceText(node) {
  if (node.state === 'removed') return 'not expected back';
  return node.down_s ? `down for ${duration(1000 * node.down_s)}` : 'not responding';
}

/** @param {NodeReport} node @param {number} highestChosen The highest slot that any node knows to be chosen. */
function facts(node, highestChosen) {
  const versions = node.app_version ? [`version ${node.app_version}`, `bulwark ${node.version}`] : [node.version && `v${node.version}`];
  const identity = h('span.facts', {}, [node.address, ...versions].filter(Boolean).join(' · '));
  if (node.uptime_s === undefined) return [identity, h('span.log', {}, absenceText(node))];
  const behind = highestChosen - (node.applied ?? 0);
  return [
    identity,
    h('span.log', {}, h('span', {}, `log at ${exact(node.applied ?? 0)}`), behind > 100 && h('span', {}, `${exact(behind)} behind`)),
    bar(1 - behind / slotsInBar),
    h('span.facts', {}, `up ${duration(1000 * node.uptime_s)} · ${counted(node.connections ?? 0, 'client')}`),
    node.cpu !== undefined && h('span.facts', {}, `${Math.round(100 * node.cpu)} % CPU · ${exact(node.memory_mib ?? 0)} MiB`),
    node.disk && h('span.facts', {}, `disk: ${byteSize(node.disk.free_bytes)} of ${byteSize(node.disk.size_bytes)} free`)];
}

/** @param {ClusterReport} report @param {ViewState} view @param {Controls} controls */
export function nodesView(report, view, controls) {
  const highestChosen = Math.max(...report.nodes.map(node => node.chosen ?? 0)), isDense = report.nodes.length > cardsMax;
  return h('section.nodes', {key: 'nodes', id: 'nodes', class: isDense && 'dense', 'aria-label': 'Nodes'}, report.nodes.map(node => {
    const label = node.state === 'up' ? node.role ?? 'up' : node.state, isShort = isDense && node.id !== view.node;
    return h('button.node', {key: node.id, id: `node-${node.id}`, class: `${toneOf(node)} ${node.id === report.leader ? 'leads' : ''}`,
                             'aria-pressed': node.id === view.node, onclick: () => controls.choose({node: node.id, actor: null})},
      h('span.name', {}, statusIcon(toneOf(node)), h('strong', {}, node.id), ' ', h('span.role', {class: isShort && label === 'follower' && 'unseen'}, label)),
      !isShort && facts(node, highestChosen));
  }));
}

/** @param {ClusterReport} report @param {ViewState} view @param {Controls} controls */
export function nodeButtons(report, view, controls) {
  const node = view.node, selected = report.nodes.find(candidate => candidate.id === node);
  return selected?.state === 'up' && [
    selected.role === 'follower' && changeButton(view, controls, 'Make leader', {action: {do: 'move_leader', node}, title: `Make ${node} the leader?`, confirmLabel: 'Move the leader',
      text: 'Requests are delayed briefly, but do not fail.'}),
    changeButton(view, controls, 'Drain', {action: {do: 'drain', node}, title: `Drain ${node}?`, confirmLabel: 'Drain it',
      text: 'The node hands over its services, exits, and stays down until it is started again.'})];
}
