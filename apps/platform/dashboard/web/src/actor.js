// SPDX-License-Identifier: BSD-3-Clause
// One actor: its spec, its last ends, and what waits for it.
import {h} from './dom.js';
import {nameOf} from './model.js';
import {changeButton, hint, panel, sign} from './parts.js';
import {strategies, toneOfActor} from './tree.js';
import {counted, exact, reasonOf, span, timeOfDay} from './words.js';

/** @type {Record<string, string>} */
const restartTypes = {permanent: 'whenever it ends', transient: 'if it fails', temporary: 'never'};

/** @param {Spec} spec @returns {[string, Content][]} */
const specRows = spec => [
  ['Restarted', `${restartTypes[spec.restart] ?? ''} (${spec.restart})`],
  ['Delays', `none at first, then ${span(spec.delay_first_ms)} to ${span(spec.delay_max_ms)}`],
  ['Own limit', spec.limit && `${counted(spec.limit.restarts, 'restart')} in ${span(spec.limit.ms)}`],
  ['Time to start', spec.start_timeout_ms !== undefined && span(spec.start_timeout_ms)],
  ['Time to stop', spec.shutdown_ms === undefined ? 'as long as it takes' : spec.shutdown_ms === 0 ? 'killed at once' : span(spec.shutdown_ms)],
  ['Time for a message', spec.progress_limit_ms !== undefined && span(spec.progress_limit_ms)],
  ['Starts after', spec.depends_on.join(', ')],
  ['Rules', spec.rules > 0 && `${spec.rules} for failures`],
  ['Its mail', spec.carries_mail_over && 'goes to its successor']];

/** @param {Actor} actor @returns {[string, Content][]} */
const stateRows = actor => [
  ['State', [sign(toneOfActor(actor)), ' ', actor.state, actor.state === 'up' && ` for ${span(1000 * actor.uptime_s)}`]],
  ['Restarts', exact(actor.restarts)],
  ['Waiting for it', actor.mailbox === undefined ? !actor.children && 'not counted' : counted(actor.mailbox, 'message')],
  ['Blocked', actor.blocked && `${actor.blocked.now_ms ? `now, for ${span(actor.blocked.now_ms)},` : `${counted(actor.blocked.times, 'time')}, up to ${span(actor.blocked.longest_ms)},`} at ${actor.blocked.message}`],
  ['Strategy', actor.strategy && `${strategies[actor.strategy] ?? ''} (${actor.strategy})`]];

/** @param {import('./model.js').Model} model @param {Choice} choice @param {Controls} controls */
export function actorView(model, choice, controls) {
  if (choice.actor === null) return null;
  const place = {node: choice.node, path: choice.actor}, name = nameOf(place), root = model.tree?.node === place.node ? model.tree.root : undefined;
  const actor = place.path.split('/').filter(Boolean).reduce((above, id) => above?.children?.find(one => one.id === id), root);
  const spec = model.spec && nameOf(model.spec.place) === name ? model.spec.spec : null, ends = model.ends.get(name)?.latest ?? [];
  const close = () => {
    /** @type {HTMLElement | null} */ (document.querySelector('[role=treeitem][aria-selected=true]') ?? document.getElementById('tree-title'))?.focus();
    controls.choose({actor: null});
  };
  const kill = actor && place.path && changeButton(choice, controls, 'Kill', {order: {do: 'kill', node: place.node, actor: place.path}, title: `Kill ${name}?`, yes: 'Kill it',
    text: 'It ends as if it had crashed, and what it is working on fails. Its supervisor decides what follows.'});
  return panel('actor', actor?.id ?? 'Actor', h('div.tools', {}, kill, h('button', {onclick: close}, 'Close')),
    hint(h('code', {}, name)),
    actor ? h('dl', {}, [...stateRows(actor), ...spec ? specRows(spec) : []].filter(([, value]) => value).map(([term, value]) => [h('dt', {}, term), h('dd', {}, value)]))
      : hint('It is not in the tree now.'),
    h('h3', {}, 'Last ends'),
    ends.length > 0 ? h('ul.plain', {}, ends.map(one => h('li', {key: one.number}, h('time', {}, timeOfDay(one.at)), ' ', reasonOf(one).slice(0, 2000))))
      : hint(actor?.last_reason?.slice(0, 2000) ?? 'It has never ended.'));
}
