// SPDX-License-Identifier: BSD-3-Clause
// Puts the page together, and keeps it up to date.
import {actorView} from './actor.js';
import {attentionView} from './attention.js';
import {chartsView} from './charts.js';
import {h, show} from './dom.js';
import {eventsView} from './events.js';
import {Feed, pause} from './feed.js';
import {linksView} from './links.js';
import {lookEveryMs, Model} from './model.js';
import {nodesView} from './nodes.js';
import {jobsView, routersView, servicesView} from './services.js';
import {treeView} from './tree.js';

const model = new Model(), feed = new Feed(), page = /** @type {HTMLElement} */ (document.getElementById('page'));
const prefersDark = matchMedia('(prefers-color-scheme: dark)');
let isLost = false, token = '';

/** @type {Choice} */
const choice = {node: '', actor: null, filter: '', shown: new Map(), withRoutine: false, isPaused: false, isDark: prefersDark.matches,
                mayChange: false, question: null, outcome: ''};

/** @type {Controls} */
const controls = {
  choose(change) {
    Object.assign(choice, change);
    draw();
    if (typeof change.actor === 'string') document.getElementById('actor')?.scrollIntoView({block: 'nearest'});
  },
  show({node, path}) {
    controls.choose({node, actor: path, filter: ''});
    document.getElementById('actor-title')?.focus();
  },
  async carryOut(order) {
    const title = choice.question?.title.replace(/\?$/, '');
    controls.choose({question: null, outcome: `${title}: under way`});
    const problem = await feed.change(order, token), outcome = `${title}: ${problem || 'done'}`;
    controls.choose({outcome});
    await pause(4000);
    if (!problem && choice.outcome === outcome) controls.choose({outcome: ''});
  },
};

/** It leaves the address at once, and lasts as long as the tab. */
function takeToken() {
  token = new URLSearchParams(location.hash.slice(1)).get('token') ?? token;
  history.replaceState(null, '', location.pathname);
  try {
    if (token) sessionStorage.setItem('token', token);
    token = sessionStorage.getItem('token') ?? '';
  } catch { /* storage may be forbidden: then it lasts until the page is loaded again */ }
}

/** @param {Look | null} look */
function header(look) {
  const rights = choice.mayChange ? 'may change things' : token && look ? 'shows only: tokens are taken from its own machine' : 'shows only';
  return h('header', {},
    h('h1', {}, h('img', {src: 'icon.svg', alt: '', width: 24, height: 24}), 'bulwark ', h('span', {}, look?.cluster)),
    h('p', {id: 'source'}, look && `seen from ${look.by} · ${rights}`),
    h('div.tools', {},
      h('button', {'aria-pressed': choice.isPaused, onclick: () => controls.choose({isPaused: !choice.isPaused})}, 'Pause'),
      h('button', {'aria-pressed': choice.isDark, onclick: () => controls.choose({isDark: !choice.isDark})}, 'Dark')));
}

function dialog() {
  const asked = choice.question, cancel = () => controls.choose({question: null});
  return h('dialog', {'aria-labelledby': 'question', 'aria-describedby': 'consequence', onclose: cancel}, asked && [
    h('h2', {id: 'question'}, asked.title), h('p', {id: 'consequence'}, asked.text, ' The node logs who has asked for it.'),
    h('div.tools', {}, h('button', {onclick: cancel}, 'Cancel'), h('button.sure', {onclick: () => controls.carryOut(asked.order)}, asked.yes))]);
}

function draw() {
  const look = model.look;
  choice.mayChange = !!token && !!look?.takes_tokens;
  document.documentElement.dataset.theme = choice.isDark ? 'dark' : 'light';
  if (!choice.question) page.querySelector('dialog')?.close();  // while it still can give the focus back
  show(page, [
    header(look),
    h('main', {}, attentionView(model, look, isLost, controls), look && [
      nodesView(look, choice, controls),
      h('div.inside', {key: 'inside'}, treeView(model, look, choice, controls), h('div.beside', {}, actorView(model, choice, controls) ?? linksView(look), eventsView(model, choice, controls))),
      chartsView(model, look),
      h('div.around', {key: 'around'}, servicesView(look), routersView(look, choice), jobsView(model, choice, controls))]),
    h('aside.outcome', {'aria-label': 'Outcome'}, h('p', {role: 'status', id: 'outcome'}, choice.outcome),
      choice.outcome && h('button', {onclick: () => controls.choose({outcome: ''})}, 'Dismiss')),
    dialog()]);
  if (choice.question && !page.querySelector('dialog')?.open) page.querySelector('dialog')?.showModal();
  document.title = `${page.querySelector('#attention h2')?.textContent} · ${look?.cluster ?? 'bulwark'}`;
}

async function lookOnce() {
  const question = model.question(choice, Date.now()), look = await feed.look(question);
  if (choice.isPaused) return;
  isLost = !look;
  if (look) model.take(question, look, Date.now());
  if (look && !look.nodes.some(one => one.id === choice.node)) choice.node = look.by;
  draw();
}

addEventListener('hashchange', () => { takeToken(); draw(); });
prefersDark.addEventListener('change', () => controls.choose({isDark: prefersDark.matches}));
takeToken();
draw();
// A page that nobody sees costs the cluster nothing.
for (;;) await Promise.all([pause(lookEveryMs), document.hidden || choice.isPaused || lookOnce().catch(reportError)]);
