// SPDX-License-Identifier: BSD-3-Clause
// Lists recent supervision events, newest first.
import {h} from './dom.js';
import {exitKinds, routineKinds} from './model.js';
import {actorLink, hint, panel, statusIcon} from './widgets.js';
import {counted, reasonOf, duration, timeOfDay} from './format.js';

const rowsMax = 40;

/** @param {TimedEvent} event */
function sentence(event) {
  switch (event.kind) {
    case 'exited': return `exited: ${reasonOf(event)}`;
    case 'restarted': return `restarted in ${duration(event.t_restart_ms ?? 0)}`;
    case 'renewed': return 'runs in a new process';
    case 'leads': return 'became the leader';
    case 'resized': return `resized from ${event.from} to ${event.to} workers`;
    case 'unblocked': return `unblocked after ${duration(event.blocked_ms ?? 0)}`;
    default: return event.kind.replaceAll('_', ' ') + (event.reason ? `: ${reasonOf(event)}` : '');
  }
}

/** The stack trace of a crash report is folded. @param {TimedEvent} event */
function description(event) {
  const [summary, stack] = sentence(event).split('; stack: ');
  if (!stack) return summary.slice(0, 300);
  return [summary.slice(0, 300), h('details', {}, h('summary', {}, 'Stack trace'), stack.split(' <- ').map(frame => h('p', {}, h('code', {}, frame))))];
}

/** @param {string} kind */
function toneOfEvent(kind) {
  if (exitKinds.has(kind) || kind.endsWith('_up')) return 'bad';
  if (routineKinds.has(kind)) return 'off';
  return ['restarted', 'leads', 'unblocked', 'restored', 'resized', 'circuit_closed'].includes(kind) ? 'good' : 'warn';
}

/** @param {ClusterReport | null} report @param {ViewState} view */
function withoutEvents(report, view) {
  if (report?.nodes.some(node => node.state !== 'removed' && !node.life)) return hint('The nodes that answer report no events.');
  if (!report?.has_commands) return hint('Nothing has crashed.');
  return hint('Nothing has crashed. To see a supervisor at work, try ', h('code', {}, `${report.program} kill ${view.node}/replica${report.command_suffix ?? ''}`), '.');
}

/** @param {import('./model.js').Model} model @param {ViewState} view @param {Controls} controls */
export function eventsView(model, view, controls) {
  const events = [...model.events, ...view.withRoutine ? model.routine : []].sort((a, b) => b.number - a.number).slice(0, rowsMax);
  const toggle = h('label.toggle', {}, h('input', {type: 'checkbox', checked: view.withRoutine, onchange: () => controls.choose({withRoutine: !view.withRoutine})}), 'Starts and stops');
  return panel('events', 'Events', toggle,
    events.length === 0 ? withoutEvents(model.report, view)
      : h('div.scrolls.long', {tabindex: 0, role: 'group', 'aria-label': 'The latest events'}, h('ol.events', {}, events.map(event => h('li', {key: event.number},
        h('time', {}, timeOfDay(event.at)), statusIcon(toneOfEvent(event.kind)),
        h('div', {}, event.path ? actorLink(controls, event) : h('strong', {}, event.node), ' ', description(event)))))),
    model.skipped > 0 && hint(`${counted(model.skipped, 'event')} arrived too quickly to be shown or counted.`));
}
