// SPDX-License-Identifier: BSD-3-Clause
// What supervisors did lately, the newest first.
import {h} from './dom.js';
import {endKinds, routineKinds} from './model.js';
import {actorLink, hint, panel, sign} from './parts.js';
import {counted, reasonOf, span, timeOfDay} from './words.js';

const rowsMax = 40;

/** @param {Happening} event */
function sentence(event) {
  switch (event.kind) {
    case 'exited': return `ended: ${reasonOf(event)}`;
    case 'restarted': return `is back after ${span(event.t_restart_ms ?? 0)}`;
    case 'renewed': return 'runs in a new process';
    case 'resized': return `goes from ${event.from} to ${event.to} workers`;
    case 'unblocked': return `goes on after ${span(event.blocked_ms ?? 0)}`;
    default: return event.kind.replaceAll('_', ' ') + (event.reason ? `: ${reasonOf(event)}` : '');
  }
}

/** @param {string} kind */
const toneOfEvent = kind => endKinds.has(kind) || kind.endsWith('_up') ? 'bad' : routineKinds.has(kind) ? 'off'
  : ['restarted', 'leads', 'unblocked', 'restored', 'resized'].includes(kind) ? 'good' : 'warn';

/** @param {Look | null} look @param {Choice} choice */
function withoutEvents(look, choice) {
  if (look?.nodes.some(node => node.state !== 'removed' && !node.life)) return hint('The nodes that answer report no events.');
  if (!look?.has_commands) return hint('Nothing has crashed.');
  return hint('Nothing has crashed. To see a supervisor at work, try ', h('code', {}, `${look.program} kill ${choice.node}/replica`), '.');
}

/** @param {import('./model.js').Model} model @param {Choice} choice @param {Controls} controls */
export function eventsView(model, choice, controls) {
  const all = [...model.events, ...choice.withRoutine ? model.routine : []].sort((a, b) => b.number - a.number).slice(0, rowsMax);
  const toggle = h('label.toggle', {}, h('input', {type: 'checkbox', checked: choice.withRoutine, onchange: () => controls.choose({withRoutine: !choice.withRoutine})}), 'Starts and stops');
  return panel('events', 'Events', toggle,
    all.length === 0 ? withoutEvents(model.look, choice)
      : h('div.scrolls.long', {tabindex: 0, role: 'group', 'aria-label': 'The latest events'}, h('ol.events', {}, all.map(one => h('li', {key: one.number},
        h('time', {}, timeOfDay(one.at)), sign(toneOfEvent(one.kind)),
        h('p', {}, one.path ? actorLink(controls, one) : h('strong', {}, one.node), ' ', sentence(one).slice(0, 300)))))),
    model.skipped > 0 && hint(`${counted(model.skipped, 'event')} came too fast to be shown or counted.`));
}
