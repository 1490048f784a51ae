// SPDX-License-Identifier: BSD-3-Clause
// Shows the details of one actor: its state, mailbox, child spec and recent exits.
import {h} from './dom.js';
import {nameOf} from './model.js';
import {changeButton, factList, hint, panel, statusIcon} from './widgets.js';
import {strategies, toneOfActor} from './tree.js';
import {counted, exact, reasonOf, duration, timeOfDay} from './format.js';

/** @type {Record<string, string>} */
const restartTypes = {permanent: 'whenever it exits', transient: 'if it fails', temporary: 'never'};

/** @param {Spec} spec */
function shutdownText(spec) {
  if (spec.shutdown_ms === undefined) return 'unlimited';
  return spec.shutdown_ms === 0 ? 'killed immediately' : duration(spec.shutdown_ms);
}

/** @param {Spec} spec @returns {[string, Content][]} */
const specRows = spec => [
  ['Restarted', `${restartTypes[spec.restart] ?? ''} (${spec.restart})`],
  ['Restart delay', `none at first, then ${duration(spec.delay_first_ms)} to ${duration(spec.delay_max_ms)}`],
  ['Restart limit', spec.limit && `${counted(spec.limit.restarts, 'restart')} in ${duration(spec.limit.ms)}`],
  ['Start timeout', spec.start_timeout_ms !== undefined && duration(spec.start_timeout_ms)],
  ['Shutdown timeout', shutdownText(spec)],
  ['Handler timeout', spec.progress_limit_ms !== undefined && duration(spec.progress_limit_ms)],
  ['Starts after', spec.depends_on.join(', ')],
  ['Failure rules', spec.rules > 0 && spec.rules],
  ['Queued messages', spec.carries_mail_over && 'kept across restarts']];

/** @param {Actor} actor @returns {[string, Content][]} */
const stateRows = actor => [
  ['State', [statusIcon(toneOfActor(actor)), ' ', actor.state, actor.state === 'up' && ` for ${duration(1000 * actor.uptime_s)}`]],
  ['Restarts', exact(actor.restarts)],
  ['Mailbox', actor.mailbox === undefined ? !actor.children && 'not counted' : counted(actor.mailbox, 'message')],
  ['Blocked', actor.blocked && `${actor.blocked.now_ms ? `now, for ${duration(actor.blocked.now_ms)},` : `${counted(actor.blocked.times, 'time')}, up to ${duration(actor.blocked.longest_ms)},`} while handling ${actor.blocked.message}`],
  ['Strategy', actor.strategy && `${strategies[actor.strategy] ?? ''} (${actor.strategy})`]];

/** @param {import('./model.js').Model} model @param {ViewState} view @param {Controls} controls */
export function actorView(model, view, controls) {
  if (view.actor === null) return null;
  const address = {node: view.node, path: view.actor}, name = nameOf(address), root = model.tree?.node === address.node ? model.tree.root : undefined;
  const actor = address.path.split('/').filter(Boolean).reduce((parent, id) => parent?.children?.find(child => child.id === id), root);
  const spec = model.spec && nameOf(model.spec.address) === name ? model.spec.spec : null, exits = model.exits.get(name)?.latest ?? [];
  const close = () => {
    /** @type {HTMLElement | null} */ (document.querySelector('[role=treeitem][aria-selected=true]') ?? document.getElementById('tree-title'))?.focus();
    controls.choose({actor: null});
  };
  const kill = actor && address.path && changeButton(view, controls, 'Kill', {action: {do: 'kill', node: address.node, actor: address.path}, title: `Kill ${name}?`, confirmLabel: 'Kill it',
    text: 'The actor exits as if it had crashed, and its work in progress fails. Its supervisor decides whether to restart it.'});
  return panel('actor', actor?.id ?? 'Actor', h('div.tools', {}, kill, h('button', {onclick: close}, 'Close')),
    hint(h('code', {}, name)),
    actor ? factList([...stateRows(actor), ...spec ? specRows(spec) : []])
      : hint('This actor is not currently in the tree.'),
    h('h3', {}, 'Recent exits'),
    exits.length > 0 ? h('ul.plain', {}, exits.map(exit => h('li', {key: exit.number}, h('time', {}, timeOfDay(exit.at)), ' ', reasonOf(exit).slice(0, 2000))))
      : hint(actor?.last_reason?.slice(0, 2000) ?? 'This actor has never exited.'));
}
