// SPDX-License-Identifier: BSD-3-Clause
// What several views are made of.
import {h} from './dom.js';

/** Each tone has a shape of its own, so colour is never all that tells it. @param {'good' | 'warn' | 'bad' | 'off'} tone */
export const sign = tone => h('span.sign', {class: tone, 'aria-hidden': true});

/** @param {string} id @param {string} title @param {Content} aside @param {Content[]} content */
export const panel = (id, title, aside, ...content) =>
  h('section.panel', {key: id, id, 'aria-labelledby': `${id}-title`},
    h('div.heading', {}, h('h2', {id: `${id}-title`, tabindex: -1}, title), aside), content);

export const hint = (/** @type {Content[]} */ ...content) => h('p.hint', {}, content);

export const bar = (/** @type {number} */ share) => h('span.bar', {'--share': Math.min(1, Math.max(0, share)).toFixed(3), 'aria-hidden': true});

/** Titles that begin with # are of numbers. @param {string} label @param {string[]} titles @param {[string, ...Content[]][]} rows */
export function table(label, titles, rows) {
  const side = (/** @type {number} */ at) => titles[at].startsWith('#') ? 'number' : null;
  return h('div.scrolls', {key: label, tabindex: 0, role: 'group', 'aria-label': label}, h('table', {},
    h('thead', {}, h('tr', {}, titles.map((one, at) => h('th', {scope: 'col', class: side(at)}, one.replace('#', ''))))),
    h('tbody', {}, rows.map(([name, ...cells]) =>
      h('tr', {key: name}, h('th', {scope: 'row'}, name), cells.map((one, at) => h('td', {class: side(at + 1)}, one)))))));
}

/** Null without a token. @param {Choice} choice @param {Controls} controls @param {string} label @param {NonNullable<Choice['question']>} question */
export const changeButton = (choice, controls, label, question) =>
  choice.mayChange ? h('button.change', {key: label, 'aria-label': `${label}: ${question.title}`, onclick: () => controls.choose({question})}, label) : null;

/** @param {Controls} controls @param {Place} place */
export const actorLink = (controls, place) => h('button.link', {onclick: () => controls.show(place)}, `${place.node}/${place.path}`);
