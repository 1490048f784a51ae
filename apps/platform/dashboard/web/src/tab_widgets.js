// SPDX-License-Identifier: BSD-3-Clause
// Defines the widgets that the application's tabs share: filters, paged lists and the details of the selected row.
import {h} from './dom.js';
import {exact, listed} from './format.js';
import {hint, statusIcon, table} from './widgets.js';

/** @type {Record<string, Tone>} */
const stateTones = {
  active: 'good', running: 'good', done: 'good', completed: 'good', succeeded: 'good', paused: 'warn', timed_out: 'warn', failed: 'bad', put_aside: 'bad'};

export const stateName = (/** @type {string} */ state) => state === 'put_aside' ? 'dead-lettered' : state.replaceAll('_', ' ');
export const stateLabel = (/** @type {string} */ state) => h('span.state', {}, statusIcon(stateTones[state] ?? 'off'), stateName(state));

/** Shortens a text for a table cell. @param {string} text */
export const excerpt = text => text && h('span.excerpt', {}, text.length > 120 ? `${text.slice(0, 120)}…` : text);
export const errorText = (/** @type {string | undefined} */ text) => text && h('p.error', {}, text);

/** @template Data @param {QueryResult<Data>} result @param {(data: Data) => Content} content */
export function whenLoaded(result, content) {
  if (result.error) return hint(statusIcon('warn'), ` Cannot load this: ${result.error}`);
  return result.data ? content(result.data) : hint('Loading…');
}

/** Names the nodes whose data is missing. @template Fields @param {TabContext} context @param {PerNode<Fields>} response @param {keyof Fields} field */
export function missingNodesHint({report}, response, field) {
  const missing = report.nodes.filter(node => node.state !== 'removed' && !response.nodes[node.id]?.[field]).map(node => node.id);
  return missing.length > 0 && hint(`No data from ${listed(missing)} (not responding, or an older release).`);
}

/** @param {TabContext} context @param {string} subject */
export const tokenHint = ({report}, subject) =>
  hint(`${subject} need a valid operator token. Open the URL that `, h('code', {}, `${report.program} page --operate${report.command_suffix ?? ''}`), ' prints.');

/** Changing a filter returns to the first page. @param {TabContext} context @param {string} name @param {string} value */
export function setFilter({view, filters, controls}, name, value) {
  controls.browse(view.tab, {filters: {...filters, [name]: value}, cursors: [], selected: ''});
}

/** @param {TabContext} context @param {string} name @param {{value: string, label: Content, count?: number}[]} choices The first is the default. */
export function filterButtons(context, name, choices) {
  const current = context.filters[name] ?? choices[0]?.value;
  return h('div.tools.filters', {key: name, role: 'group', 'aria-label': `Select the ${name}`}, choices.map(({value, label, count}) =>
    h('button', {key: value, 'aria-pressed': value === current, onclick: () => setFilter(context, name, value)},
      label, count !== undefined && [' ', h('span.badge', {}, exact(count))])));
}

/** @param {string} label @param {(text: string) => void} search */
export function searchForm(label, search, value = '') {
  const onsubmit = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    search(/** @type {HTMLElement} */ (event.target).querySelector('input')?.value ?? '');
  };
  return h('form.tools', {onsubmit}, h('input', {type: 'search', placeholder: label, 'aria-label': label, value}), h('button', {}, 'Find'));
}

/** Opens the details of a job, workflow, key or trace. @param {TabContext} context @param {Tab} tab @param {string} id */
export const detailsLink = ({view, selected, controls}, tab, id, label = id) =>
  h('button.link', {key: id, 'aria-current': tab === view.tab && id === selected, onclick: () => controls.browse(tab, {selected: id})}, label);

/**
 * @template Row
 * @param {TabContext} context @param {string} noun The plural name of the rows. @param {QueryResult<Page<Row>>} result
 * @param {string[]} titles @param {(row: Row) => TableRow} cells
 */
export function pagedTable({view, cursors, controls}, noun, result, titles, cells) {
  const next = result.data?.next;
  // Unlike `disabled`, `aria-disabled` keeps the focus on the button.
  const pageButton = (/** @type {string} */ label, /** @type {string[] | null} */ target) =>
    h('button', {'aria-disabled': !target, onclick: () => target && controls.browse(view.tab, {cursors: target})}, label);
  return [
    whenLoaded(result, page => page.rows.length > 0 ? table(`List of ${noun}`, titles, page.rows.map(cells)) : hint(`No ${noun} match.`)),
    (next || cursors.length > 0) && h('div.tools.pager', {key: 'pager'},
      pageButton('Previous', cursors.length > 0 ? cursors.slice(0, -1) : null), `Page ${cursors.length + 1}`, pageButton('Next', next ? [...cursors, next] : null))];
}

/** @param {Content} list @param {Content} details */
export const listWithDetails = (list, details) => h('div.split', {key: 'split'}, h('div.list', {}, list), details);

/** @param {TabContext} context @param {string} noun @param {Content} actions @param {Content} content */
export function detailsPane({view, selected, controls}, noun, actions, content) {
  const close = () => {
    /** @type {HTMLElement | null} */ (document.querySelector('.list [aria-current=true]') ?? document.getElementById(`${view.tab}-tab`))?.focus();
    controls.browse(view.tab, {selected: ''});
  };
  return h('section.details', {id: 'details', 'aria-labelledby': 'details-title'},
    h('div.heading', {}, h('h3', {id: 'details-title', tabindex: -1}, `${noun} ${selected}`), h('div.tools', {}, actions, h('button', {onclick: close}, 'Close'))),
    content);
}

/** @param {string} title @param {UserValue | undefined} json */
export const valueBlock = (title, json) => json && [h('h4', {}, title), h('pre', {tabindex: 0, role: 'group', 'aria-label': title}, json)];

/** @param {TabContext} context @param {{input?: UserValue, result?: UserValue}} values */
export function inputAndResult(context, {input, result}, restricted = 'The input and the result') {
  if (input === undefined) return tokenHint(context, restricted);
  return [valueBlock('Input', input), valueBlock('Result', result)];
}
