// SPDX-License-Identifier: BSD-3-Clause
// Lists the schedules with their next times and last runs, and lets the user pause, resume or run one.
import {h} from './dom.js';
import {dateAndTime, exact} from './format.js';
import {detailsLink, stateLabel, whenLoaded} from './tab_widgets.js';
import {changeButton, hint, table} from './widgets.js';

/** @param {TabContext} context @param {Schedule} schedule */
const scheduleActions = ({view, controls}, {name, state}) => h('div.tools', {},
  state === 'paused'
    ? changeButton(view, controls, 'Resume', {
      action: {do: 'resume_schedule', schedule: name}, title: `Resume the schedule ${name}?`, confirmLabel: 'Resume it',
      text: 'It fires again from its next time on. The times during the pause stay skipped.'})
    : changeButton(view, controls, 'Pause', {
      action: {do: 'pause_schedule', schedule: name}, title: `Pause the schedule ${name}?`, confirmLabel: 'Pause it',
      text: 'Its times are skipped until it is resumed. A run that has started goes on.'}),
  changeButton(view, controls, 'Run now', {
    action: {do: 'run_schedule', schedule: name}, title: `Run the schedule ${name} now?`, confirmLabel: 'Run it',
    text: 'One extra run starts, unless it would overlap with the previous one and the schedule forbids that.'}));

/** @param {TabContext} context @param {Schedule} schedule @returns {TableRow} */
const scheduleRow = (context, schedule) => [
  schedule.name,
  [stateLabel(schedule.state ?? 'active'), schedule.backfills_until && h('span.badge', {}, ' · backfilling'),
    schedule.problem && h('span.badge', {}, ' · cannot start a run; see the warning')],
  [h('code', {}, schedule.cron), ` ${schedule.time_zone}`],
  `${schedule.starts ?? ''} ${schedule.kind}`,
  schedule.state !== 'paused' && dateAndTime(schedule.next),
  schedule.last_id && detailsLink(context, schedule.starts === 'workflow' ? 'workflows' : 'jobs', schedule.last_id),
  exact(schedule.fired),
  exact(schedule.skipped),
  context.view.mayChange && scheduleActions(context, schedule)];

/** @param {TabContext} context */
export function schedulesView(context) {
  const titles = ['Name', 'State', 'Times', 'Starts', 'Next time', 'Last run', '#Fired', '#Skipped', 'Actions'];
  const columns = titles.length - (context.view.mayChange ? 0 : 1);
  return whenLoaded(context.queries.use('schedules'), ({schedules}) => schedules.length === 0 ? hint('The program declares no schedules.') :
    table('List of schedules', titles.slice(0, columns), schedules.map(schedule => /** @type {TableRow} */ (scheduleRow(context, schedule).slice(0, columns)))));
}
