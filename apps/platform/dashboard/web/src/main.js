// SPDX-License-Identifier: BSD-3-Clause
// Assembles the dashboard and keeps it up to date.
import {actorView} from './actor.js';
import {applicationView} from './application.js';
import {attentionView} from './attention.js';
import {backupsView} from './backups.js';
import {chartsView} from './charts.js';
import {h, show} from './dom.js';
import {eventsView} from './events.js';
import {Feed, pause} from './feed.js';
import {linksView} from './links.js';
import {pollIntervalMs, Model} from './model.js';
import {nodesView} from './nodes.js';
import {partitionsView} from './partitions.js';
import {Queries} from './queries.js';
import {routersView} from './routers.js';
import {storageView} from './storage.js';
import {treeView} from './tree.js';

const model = new Model(), feed = new Feed(), page = /** @type {HTMLElement} */ (document.getElementById('page'));
const prefersDark = matchMedia('(prefers-color-scheme: dark)');
let isDisconnected = false, token = '';

/** @type {ViewState} */
const view = {node: '', actor: null, filter: '', shown: new Map(), withRoutine: false, isPaused: false, isDark: prefersDark.matches,
              withSystemActors: false, withShortSpans: false, tab: 'services', tabStates: {}, mayChange: false, confirmation: null, outcome: ''};

// The token is sent only to a node that accepts it, so that polling does not carry it across a network in vain.
const queries = new Queries((request, signal) => feed.query(request, view.mayChange ? token : '', signal), (request, result) => {
  if (request.query === 'requests') model.requests.update(result.data ?? {nodes: {}}, Date.now());
  draw();
});

/** @type {Controls} */
const controls = {
  choose(change) {
    Object.assign(view, change);
    draw();
    if (typeof change.actor === 'string') document.getElementById('actor')?.scrollIntoView({block: 'nearest'});
  },
  show({node, path}) {
    controls.choose({node, actor: path, filter: ''});
    document.getElementById('actor-title')?.focus();
  },
  browse(tab, change) {
    controls.choose({tab, tabStates: {...view.tabStates, [tab]: {...view.tabStates[tab], ...change}}});
    if (change.selected) document.getElementById('details-title')?.focus();
  },
  async execute(action) {
    const title = view.confirmation?.title.replace(/\?$/, '');
    controls.choose({confirmation: null, outcome: `${title}: in progress`});
    const problem = await feed.change(action, token), outcome = `${title}: ${problem || 'done'}`;
    queries.invalidate();
    // A cancelled job is deleted, so it has no details to show.
    if (!problem && action.do === 'cancel_job' && view.tabStates.jobs) view.tabStates.jobs.selected = '';
    controls.choose({outcome});
    await pause(4000);
    if (!problem && view.outcome === outcome) controls.choose({outcome: ''});
  },
};

/** Moves the token from the URL to session storage, where it lasts as long as the tab. */
function loadToken() {
  token = new URLSearchParams(location.hash.slice(1)).get('token') ?? token;
  history.replaceState(null, '', location.pathname);
  try {
    if (token) sessionStorage.setItem('token', token);
    token = sessionStorage.getItem('token') ?? '';
  } catch { /* If storage is disabled, the token lasts until the page is reloaded. */ }
}

/** @param {ClusterReport | null} report */
function header(report) {
  const readOnly = token && report ? 'read-only: this node accepts tokens only from its own machine' : 'read-only';
  const rights = view.mayChange ? 'operator access' : readOnly;
  return h('header', {},
    h('h1', {}, h('img', {src: 'icon.svg', alt: '', width: 24, height: 24}), 'bulwark ', h('span', {}, report?.cluster)),
    h('p', {id: 'source'}, report && `seen from ${report.by} · ${rights}`),
    h('div.tools', {},
      h('button', {'aria-pressed': view.isPaused, onclick: () => controls.choose({isPaused: !view.isPaused})}, 'Pause'),
      h('button', {'aria-pressed': view.isDark, onclick: () => controls.choose({isDark: !view.isDark})}, 'Dark')));
}

function dialog() {
  const confirmation = view.confirmation, cancel = () => controls.choose({confirmation: null});
  return h('dialog', {'aria-labelledby': 'question', 'aria-describedby': 'consequence', onclose: cancel}, confirmation && [
    h('h2', {id: 'question'}, confirmation.title), h('p', {id: 'consequence'}, confirmation.text, ' The node logs who requested this action.'),
    h('div.tools', {}, h('button', {onclick: cancel}, confirmation.dismissLabel ?? 'Cancel'),
      h('button.sure', {onclick: () => controls.execute(confirmation.action)}, confirmation.confirmLabel))]);
}

function draw() {
  const report = model.report;
  view.mayChange = !!token && !!report?.takes_tokens;
  document.documentElement.dataset.theme = view.isDark ? 'dark' : 'light';
  if (!view.confirmation) page.querySelector('dialog')?.close();  // Closing it before the update lets it restore the focus.
  show(page, [
    header(report),
    h('main', {}, attentionView(model, report, isDisconnected, controls), report && [
      applicationView({model, queries, report, view, controls}),
      nodesView(report, view, controls),
      partitionsView(report),
      storageView(report),
      backupsView(report),
      h('div.inside', {key: 'inside'}, treeView(model, report, view, controls), h('div.beside', {}, actorView(model, view, controls) ?? linksView(report), eventsView(model, view, controls))),
      chartsView(model, report),
      routersView(report, view)]),
    h('aside.outcome', {'aria-label': 'Outcome'}, h('p', {role: 'status', id: 'outcome'}, view.outcome),
      view.outcome && h('button', {onclick: () => controls.choose({outcome: ''})}, 'Dismiss')),
    dialog()]);
  if (view.confirmation && !page.querySelector('dialog')?.open) page.querySelector('dialog')?.showModal();
  document.title = `${page.querySelector('#attention h2')?.textContent} · ${report?.cluster ?? 'bulwark'}`;
  queries.refresh(view.isPaused || document.hidden);
}

async function pollOnce() {
  const query = model.query(view, Date.now()), report = await feed.poll(query);
  if (view.isPaused) return;
  isDisconnected = !report;
  if (report && report.by !== model.report?.by) queries.invalidate();
  if (report) model.update(query, report, Date.now());
  if (report && !report.nodes.some(node => node.id === view.node)) view.node = report.by;
  draw();
}

addEventListener('hashchange', () => { loadToken(); queries.invalidate(); draw(); });
prefersDark.addEventListener('change', () => controls.choose({isDark: prefersDark.matches}));
loadToken();
draw();
// A hidden or paused dashboard does not poll, so it puts no load on the cluster.
for (;;) await Promise.all([pause(pollIntervalMs), document.hidden || view.isPaused || pollOnce().catch(reportError)]);
