// SPDX-License-Identifier: BSD-3-Clause
// Shows a tab for each part of the application. Only the open tab is drawn, so only its queries are polled.
import {h} from './dom.js';
import {jobsView} from './jobs.js';
import {keysView} from './keys.js';
import {schedulesView} from './schedules.js';
import {servicesView} from './services.js';
import {tracesView} from './traces.js';
import {workflowsView} from './workflows.js';

/** @type {{id: Tab, title: string, content: (context: TabContext) => Content}[]} */
const allTabs = [
  {id: 'services', title: 'Services', content: servicesView},
  {id: 'jobs', title: 'Jobs', content: jobsView},
  {id: 'workflows', title: 'Workflows', content: workflowsView},
  {id: 'schedules', title: 'Schedules', content: schedulesView},
  {id: 'keys', title: 'Keys', content: keysView},
  {id: 'traces', title: 'Traces', content: tracesView},
];

/** @param {KeyboardEvent} event */
function moveBetweenTabs(event) {
  const focused = /** @type {HTMLElement} */ (event.target), {firstChild, lastChild} = /** @type {HTMLElement} */ (event.currentTarget);
  const target = {ArrowRight: focused.nextSibling ?? firstChild, ArrowLeft: focused.previousSibling ?? lastChild, Home: firstChild, End: lastChild}[event.key];
  if (!(target instanceof HTMLElement)) return;
  event.preventDefault();
  target.focus();
  target.click();
}

/** @param {Omit<TabContext, keyof TabState>} context */
export function applicationView(context) {
  const {model, view, controls} = context;
  const tabs = allTabs.filter(tab => model.tabs.has(tab.id)), open = tabs.find(tab => tab.id === view.tab);
  return open && h('section.panel', {key: 'application', id: 'application', 'aria-labelledby': 'application-title'},
    h('h2.unseen', {id: 'application-title'}, 'Application'),
    h('div.tabs', {role: 'tablist', 'aria-labelledby': 'application-title', onkeydown: moveBetweenTabs}, tabs.map(tab =>
      h('button', {key: tab.id, id: `${tab.id}-tab`, role: 'tab', 'aria-selected': tab === open, tabindex: tab === open ? 0 : -1,
                   onclick: () => controls.choose({tab: tab.id})}, tab.title))),
    h('div', {key: open.id, id: open.id, role: 'tabpanel', 'aria-labelledby': `${open.id}-tab`},
      open.content({...context, filters: {}, cursors: [], selected: '', ...view.tabStates[open.id]})));
}
