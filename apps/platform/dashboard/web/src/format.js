// SPDX-License-Identifier: BSD-3-Clause
// Formats numbers, times and lists for display.

const exactFormat = new Intl.NumberFormat('en'), compactFormat = new Intl.NumberFormat('en', {notation: 'compact', maximumSignificantDigits: 3});
const clock = new Intl.DateTimeFormat('en-GB', {timeStyle: 'medium'});
const calendar = new Intl.DateTimeFormat('en-GB', {day: 'numeric', month: 'short', year: 'numeric'});

export const byName = new Intl.Collator('en', {numeric: true}).compare;
export const exact = (/** @type {number} */ number) => exactFormat.format(number);
export const compact = (/** @type {number} */ number) => compactFormat.format(number);
export const timeOfDay = (/** @type {number} */ time) => clock.format(time);
export const counted = (/** @type {number} */ count, /** @type {string} */ noun) => `${exact(count)} ${noun}${count === 1 ? '' : 's'}`;

/** @param {number} ms */
export function duration(ms) {
  if (ms < 10) return `${Number(ms.toPrecision(2))} ms`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  const seconds = ms / 1000;
  if (seconds < 120) return `${Math.floor(seconds)} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} days`;
}

/** Unlike `duration`, it keeps fractions of a second. @param {number} ms */
export const latency = ms => ms >= 1000 && ms < 100000 ? `${Number((ms / 1000).toPrecision(3))} s` : duration(ms);

/** Omits today's date, and returns '' if there is no time. @param {string | number | null} time RFC 3339 text, or milliseconds since 1970. */
export function dateAndTime(time) {
  if (!time) return '';
  const date = new Date(time);
  if (Number.isNaN(date.getTime())) return String(time);
  const day = calendar.format(date);
  return day === calendar.format() ? clock.format(date) : `${day} ${clock.format(date)}`;
}

/** @param {number} bytes */
export function byteSize(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.max(0, units.findLastIndex((_, index) => bytes >= 1024 ** index)), size = bytes / 1024 ** power;
  return `${Number(size.toFixed(size < 10 ? 1 : 0))} ${units[power]}`;
}

/** Lists the first few names and counts the rest. @param {string[]} names */
export const listed = (names, limit = 6) => names.slice(0, limit).join(', ') + (names.length > limit ? ` and ${names.length - limit} more` : '');

/** Returns the exit reason of an event. @param {TreeEvent} event */
export const reasonOf = event => event.reason?.text || event.reason?.kind || '';
