// SPDX-License-Identifier: BSD-3-Clause
// Shows the supervision tree of one node. Each supervisor is a box around its children.
import {h} from './dom.js';
import {nameOf} from './model.js';
import {nodeButtons} from './nodes.js';
import {isInternal} from './service_names.js';
import {hint, panel, statusIcon} from './widgets.js';
import {counted, exact, duration} from './format.js';

const childrenAtOnce = 40, childrenOfMany = 11, actorsAtOnce = 600, freshMs = 8000;

/** @type {Record<string, string>} */
export const strategies = {
  one_for_one: 'restarts the child that crashes',
  simple_one_for_one: 'restarts the child that crashes',
  one_for_all: 'restarts all children if one crashes',
  rest_for_one: 'restarts the crashed child and those after it',
};

/** @param {Actor} actor */
export function toneOfActor(actor) {
  if (actor.state === 'up') return actor.blocked?.now_ms ? 'warn' : 'good';
  return ['down', 'parked', 'silent'].includes(actor.state) ? 'bad' : 'warn';
}

const childPath = (/** @type {string} */ path, /** @type {Actor} */ child) => path ? `${path}/${child.id}` : child.id;

const hasApplication = (/** @type {Actor} */ root) => !!root.children?.some(child => child.id === 'app');

/** @param {string} parentPath @param {Actor} child */
function isSystemBranch(parentPath, child) {
  if (parentPath === '') return child.id !== 'app';
  return ['app', 'app/children'].includes(parentPath) && isInternal(child.id);
}

/** The arrow keys move through the actors in document order. @param {KeyboardEvent} event */
function moveFocus(event) {
  const focused = /** @type {HTMLElement} */ (event.target);
  const items = [.../** @type {HTMLElement} */ (event.currentTarget).querySelectorAll('[role=treeitem]')], index = items.indexOf(focused);
  /** @type {Record<string, Element | null | undefined>} */
  const targets = {ArrowDown: items[index + 1], ArrowRight: items[index + 1], ArrowUp: items[index - 1], ArrowLeft: focused.closest('.children')?.previousElementSibling, Home: items[0], End: items.at(-1)};
  if (event.key === 'Enter' || event.key === ' ') focused.click();
  else if (event.key in targets) /** @type {HTMLElement | undefined} */ (targets[event.key])?.focus();
  else return;
  event.preventDefault();
}

/** @param {import('./model.js').Model} model @param {Actor} root @param {ViewState} view @param {Controls} controls */
function boxes(model, root, view, controls) {
  const filter = view.filter.toLowerCase();
  let budget = actorsAtOnce + [...view.shown.values()].reduce((sum, count) => sum + count, 0);
  const recentExits = (/** @type {string} */ path) => {
    const exits = model.exits.get(nameOf({node: view.node, path}));
    return exits && exits.latest[0].at > model.updatedAt - freshMs ? exits : null;
  };
  /** @type {(actor: Actor, path: string) => boolean} */
  const matches = (actor, path) => path.toLowerCase().includes(filter) || !!actor.children?.some(child => matches(child, childPath(path, child)));
  /** @type {(actor: Actor, path: string) => boolean} */
  const isOfInterest = (actor, path) => path === view.actor || toneOfActor(actor) !== 'good' || !!recentExits(path) ||
    !!actor.children?.some(child => isOfInterest(child, childPath(path, child)));
  const isSystemCollapsed = hasApplication(root) && !view.withSystemActors;
  const isListed = (/** @type {string} */ parentPath, /** @type {Actor} */ child) => {
    if (filter) return matches(child, childPath(parentPath, child));
    return !isSystemCollapsed || !isSystemBranch(parentPath, child) || isOfInterest(child, childPath(parentPath, child));
  };
  const item = (/** @type {() => void} */ action) => ({role: 'treeitem', tabindex: -1, onclick: action});

  /** If not all children fit, selected and unhealthy children have priority. @param {Actor} actor @param {string} path */
  function children(actor, path) {
    const matching = (actor.children ?? []).filter(child => isListed(path, child));
    const extra = view.shown.get(path) ?? 0, limit = Math.max(0, Math.min((matching.length > childrenAtOnce ? childrenOfMany : childrenAtOnce) + extra, budget));
    const rank = (/** @type {Actor} */ child) => {
      if (`${view.actor}/`.startsWith(`${childPath(path, child)}/`)) return 0;
      return toneOfActor(child) !== 'good' || recentExits(childPath(path, child)) ? 1 : 2;
    };
    const picked = new Set(matching.length <= limit ? matching : matching.map(child => ({child, rank: rank(child)})).sort((a, b) => a.rank - b.rank).slice(0, limit).map(({child}) => child));
    budget -= picked.size;
    return [matching.filter(child => picked.has(child)).map(child => box(child, childPath(path, child))),
      matching.length > limit && h('div.actor.more', {key: '/', 'aria-selected': false, ...item(() => controls.choose({shown: new Map(view.shown).set(path, extra + 5 * childrenAtOnce)}))},
        `${exact(matching.length - limit)} more`)];
  }

  /** @param {Actor} actor @param {string} path @returns {VNode} */
  function box(actor, path) {
    const exits = recentExits(path), tone = toneOfActor(actor);
    const exitNote = exits?.restart ? `back in ${duration(exits.restart.t_restart_ms ?? 0)}` : 'crashed';
    const notes = [
      actor.state !== 'up' && actor.state, actor.blocked?.now_ms && 'blocked', (actor.mailbox ?? 0) > 9 && `${exact(actor.mailbox ?? 0)} queued`,
      exits ? exitNote : actor.restarts > 0 && counted(actor.restarts, 'restart'),
    ].filter(note => typeof note === 'string');
    const common = {'data-path': path, 'aria-selected': path === view.actor, ...item(() => controls.choose({actor: path}))};
    const outside = {key: actor.id, class: `${tone} ${exits ? 'fresh' : ''}`}, group = `below/${encodeURIComponent(path)}`;
    const label = [statusIcon(tone), h('span.id', {}, actor.id), notes.map(note => [' ', h('span.badge', {}, note)])];
    if (!actor.children) return h('div.actor', {...outside, ...common}, label);
    return h('div.supervisor', {...outside, role: 'none'},
      h('div.label', {...common, tabindex: path ? -1 : 0, 'aria-expanded': true, 'aria-owns': group}, label, ' ', h('span.strategy', {}, strategies[actor.strategy ?? ''])),
      h('div.children', {role: 'group', id: group}, children(actor, path)));
  }

  return h('div.tree', {key: view.node, role: 'tree', 'aria-labelledby': 'tree-title', onkeydown: moveFocus}, box(root, ''));
}

/** @param {import('./model.js').Model} model @param {ClusterReport} report @param {ViewState} view @param {Controls} controls */
export function treeView(model, report, view, controls) {
  const tree = model.tree?.node === view.node ? model.tree : null, answers = !!report.nodes.find(note => note.id === view.node)?.life;
  const search = h('input', {type: 'search', placeholder: 'Find an actor', 'aria-label': 'Find an actor', value: view.filter,
                             oninput: (/** @type {Event} */ event) => controls.choose({filter: /** @type {HTMLInputElement} */ (event.target).value})});
  const systemToggle = tree && hasApplication(tree.root) && h('label.toggle', {},
    h('input', {type: 'checkbox', checked: view.withSystemActors, onchange: () => controls.choose({withSystemActors: !view.withSystemActors})}), 'System actors');
  return panel('tree', `Supervision tree of ${view.node}`, h('div.tools', {}, systemToggle, nodeButtons(report, view, controls), search),
    !answers ? hint(`${view.node} is not responding. Select another node above.`)
      : [hint('Each box is a supervisor, which restarts the actors in it when they crash. ', view.mayChange ? 'Select an actor to inspect or kill it.' : ['Select an actor for details; ', h('code', {}, `${report.program} page --operate${report.command_suffix ?? ''}`), ' lets you kill it from here.']),
         tree && boxes(model, tree.root, view, controls)]);
}
