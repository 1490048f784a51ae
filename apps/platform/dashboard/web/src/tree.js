// SPDX-License-Identifier: BSD-3-Clause
// The supervision tree of one node: a box for each supervisor, around those that it restarts.
import {h} from './dom.js';
import {nameOf} from './model.js';
import {nodeButtons} from './nodes.js';
import {hint, panel, sign} from './parts.js';
import {counted, exact, span} from './words.js';

const childrenAtOnce = 40, childrenOfMany = 11, actorsAtOnce = 600, freshMs = 8000;

/** @type {Record<string, string>} */
export const strategies = {
  one_for_one: 'restarts the one that crashes',
  simple_one_for_one: 'restarts the one that crashes',
  one_for_all: 'restarts all if one crashes',
  rest_for_one: 'restarts that one and all behind it',
};

/** @param {Actor} actor */
export const toneOfActor = actor => actor.state === 'up' ? (actor.blocked?.now_ms ? 'warn' : 'good') : ['down', 'parked', 'silent'].includes(actor.state) ? 'bad' : 'warn';

const below = (/** @type {string} */ path, /** @type {Actor} */ child) => path ? `${path}/${child.id}` : child.id;

/** Arrows go through the actors as they stand in the document. @param {KeyboardEvent} event */
function moveFocus(event) {
  const here = /** @type {HTMLElement} */ (event.target);
  const all = [.../** @type {HTMLElement} */ (event.currentTarget).querySelectorAll('[role=treeitem]')], at = all.indexOf(here);
  /** @type {Record<string, Element | null | undefined>} */
  const ways = {ArrowDown: all[at + 1], ArrowRight: all[at + 1], ArrowUp: all[at - 1], ArrowLeft: here.closest('.children')?.previousElementSibling, Home: all[0], End: all.at(-1)};
  if (event.key === 'Enter' || event.key === ' ') here.click();
  else if (event.key in ways) /** @type {HTMLElement | undefined} */ (ways[event.key])?.focus();
  else return;
  event.preventDefault();
}

/** @param {import('./model.js').Model} model @param {Actor} root @param {Choice} choice @param {Controls} controls */
function boxes(model, root, choice, controls) {
  const wanted = choice.filter.toLowerCase();
  let room = actorsAtOnce + [...choice.shown.values()].reduce((sum, one) => sum + one, 0);
  const freshEnd = (/** @type {string} */ path) => {
    const ends = model.ends.get(nameOf({node: choice.node, path}));
    return ends && ends.latest[0].at > model.lookedAt - freshMs ? ends : null;
  };
  /** @type {(actor: Actor, path: string) => boolean} */
  const fits = (actor, path) => path.toLowerCase().includes(wanted) || !!actor.children?.some(one => fits(one, below(path, one)));
  const item = (/** @type {() => void} */ action) => ({role: 'treeitem', tabindex: -1, onclick: action});

  /** Of too many, those in trouble come first. @param {Actor} actor @param {string} path */
  function children(actor, path) {
    const all = (actor.children ?? []).filter(one => !wanted || fits(one, below(path, one)));
    const extra = choice.shown.get(path) ?? 0, most = Math.max(0, Math.min((all.length > childrenAtOnce ? childrenOfMany : childrenAtOnce) + extra, room));
    const rank = (/** @type {Actor} */ one) => `${choice.actor}/`.startsWith(`${below(path, one)}/`) ? 0 : toneOfActor(one) !== 'good' || freshEnd(below(path, one)) ? 1 : 2;
    const picked = new Set(all.length <= most ? all : all.map(one => ({one, rank: rank(one)})).sort((a, b) => a.rank - b.rank).slice(0, most).map(({one}) => one));
    room -= picked.size;
    return [all.filter(one => picked.has(one)).map(one => box(one, below(path, one))),
      all.length > most && h('div.actor.more', {key: '/', 'aria-selected': false, ...item(() => controls.choose({shown: new Map(choice.shown).set(path, extra + 5 * childrenAtOnce)}))},
        `${exact(all.length - most)} more`)];
  }

  /** @param {Actor} actor @param {string} path @returns {Shape} */
  function box(actor, path) {
    const ends = freshEnd(path), tone = toneOfActor(actor);
    const notes = [
      actor.state !== 'up' && actor.state, actor.blocked?.now_ms && 'blocked', (actor.mailbox ?? 0) > 9 && `${exact(actor.mailbox ?? 0)} wait`,
      ends ? (ends.back ? `back in ${span(ends.back.t_restart_ms ?? 0)}` : 'crashed') : actor.restarts > 0 && counted(actor.restarts, 'restart'),
    ].filter(one => typeof one === 'string');
    const common = {'data-path': path, 'aria-selected': path === choice.actor, ...item(() => controls.choose({actor: path}))};
    const outside = {key: actor.id, class: `${tone} ${ends ? 'fresh' : ''}`}, group = `below/${encodeURIComponent(path)}`;
    const label = [sign(tone), h('span.id', {}, actor.id), notes.map(one => [' ', h('span.badge', {}, one)])];
    if (!actor.children) return h('div.actor', {...outside, ...common}, label);
    return h('div.supervisor', {...outside, role: 'none'},
      h('div.label', {...common, tabindex: path ? -1 : 0, 'aria-expanded': true, 'aria-owns': group}, label, ' ', h('span.strategy', {}, strategies[actor.strategy ?? ''])),
      h('div.children', {role: 'group', id: group}, children(actor, path)));
  }

  return h('div.tree', {key: choice.node, role: 'tree', 'aria-labelledby': 'tree-title', onkeydown: moveFocus}, box(root, ''));
}

/** @param {import('./model.js').Model} model @param {Look} look @param {Choice} choice @param {Controls} controls */
export function treeView(model, look, choice, controls) {
  const tree = model.tree?.node === choice.node ? model.tree : null, answers = !!look.nodes.find(one => one.id === choice.node)?.life;
  const search = h('input', {type: 'search', placeholder: 'Find an actor', 'aria-label': 'Find an actor', value: choice.filter,
                             oninput: (/** @type {Event} */ event) => controls.choose({filter: /** @type {HTMLInputElement} */ (event.target).value})});
  return panel('tree', `Inside ${choice.node}`, h('div.tools', {}, nodeButtons(look, choice, controls), search),
    !answers ? hint(`${choice.node} gives no answer. Choose another node above.`)
      : [hint('Each box is a supervisor, which restarts the actors in it when they crash. ', choice.mayChange ? 'Choose one, kill it, and watch.' : ['Choose one to learn more; ', h('code', {}, `${look.program} page --operate`), ' lets you kill it from here.']),
         tree && boxes(model, tree.root, choice, controls)]);
}
