// SPDX-License-Identifier: BSD-3-Clause
// Defines the widgets that several views share.
import {h} from './dom.js';
import {exact} from './format.js';

/** Each tone has its own shape, so that colour is never the only cue. @param {Tone} tone */
export const statusIcon = tone => h('span.sign', {class: tone, 'aria-hidden': true});

/** @param {string} id @param {string} title @param {Content} aside @param {Content[]} content */
export const panel = (id, title, aside, ...content) =>
  h('section.panel', {key: id, id, 'aria-labelledby': `${id}-title`},
    h('div.heading', {}, h('h2', {id: `${id}-title`, tabindex: -1}, title), aside), content);

export const hint = (/** @type {Content[]} */ ...content) => h('p.hint', {}, content);

/** Counts the items that were left out. @param {unknown[]} items @param {number} limit */
export const more = (items, limit) => items.length > limit && hint(`and ${exact(items.length - limit)} more`);

/** Omits the facts that have no value. @param {[string, Content][]} facts */
export const factList = facts => h('dl', {}, facts.filter(([, value]) => value).map(([term, value]) => [h('dt', {}, term), h('dd', {}, value)]));

export const bar = (/** @type {number} */ share) => h('span.bar', {'--share': Math.min(1, Math.max(0, share)).toFixed(3), 'aria-hidden': true});

/** A title that begins with # marks a numeric column. @param {string} label @param {string[]} titles @param {TableRow[]} rows */
export function table(label, titles, rows) {
  const alignment = (/** @type {number} */ column) => titles[column].startsWith('#') ? 'number' : null;
  return h('div.scrolls', {key: label, tabindex: 0, role: 'group', 'aria-label': label}, h('table', {},
    h('thead', {}, h('tr', {}, titles.map((title, column) => h('th', {scope: 'col', class: alignment(column)}, title.replace('#', ''))))),
    h('tbody', {}, rows.map(([name, ...cells]) =>
      h('tr', {key: typeof name === 'string' ? name : name.attributes.key},
        h('th', {scope: 'row'}, name), cells.map((cell, column) => h('td', {class: alignment(column + 1)}, cell)))))));
}

/** Returns null without a token. @param {ViewState} view @param {Controls} controls @param {string} label @param {NonNullable<ViewState['confirmation']>} confirmation */
export const changeButton = (view, controls, label, confirmation) =>
  view.mayChange ? h('button.change', {key: label, 'aria-label': `${label}: ${confirmation.title}`, onclick: () => controls.choose({confirmation})}, label) : null;

/** @param {Controls} controls @param {ActorAddress} address */
export const actorLink = (controls, address) => h('button.link', {onclick: () => controls.show(address)}, `${address.node}/${address.path}`);
