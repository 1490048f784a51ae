// SPDX-License-Identifier: BSD-3-Clause
// Numbers and times for people.

const whole = new Intl.NumberFormat('en'), short = new Intl.NumberFormat('en', {notation: 'compact', maximumSignificantDigits: 3});
const clock = new Intl.DateTimeFormat('en-GB', {timeStyle: 'medium'});

export const byName = new Intl.Collator('en', {numeric: true}).compare;
export const exact = (/** @type {number} */ number) => whole.format(number);
export const rough = (/** @type {number} */ number) => short.format(number);
export const timeOfDay = (/** @type {number} */ at) => clock.format(at);
export const counted = (/** @type {number} */ count, /** @type {string} */ thing) => `${exact(count)} ${thing}${count === 1 ? '' : 's'}`;

/** @param {number} ms */
export function span(ms) {
  if (ms < 10) return `${Number(ms.toPrecision(2))} ms`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  const seconds = ms / 1000;
  if (seconds < 120) return `${Math.floor(seconds)} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} days`;
}

/** The first few, and how many others. @param {string[]} names */
export const listed = (names, most = 6) => names.slice(0, most).join(', ') + (names.length > most ? ` and ${names.length - most} more` : '');

/** Why it has ended. @param {TreeEvent} event */
export const reasonOf = event => event.reason?.text || event.reason?.kind || '';
