// SPDX-License-Identifier: BSD-3-Clause
// Throughput, latency and restarts of the last five minutes.
import {h} from './dom.js';
import {binMs, binsKept, quantile} from './model.js';
import {hint, panel} from './parts.js';
import {exact, rough, span} from './words.js';

/** Null: nothing is known. @typedef {(number | null)[]} Series */

/** 1, 2 or 5 times a power of ten. @param {Series[]} all */
function ceiling(all) {
  const most = Math.max(...all.flat().map(one => one ?? 0)) || 1, power = 10 ** Math.floor(Math.log10(most));
  return power * ([1, 2, 5].find(one => one * power >= most) ?? 10);
}

/** @param {Series} series @param {number} top @param {'line' | 'area' | 'bars'} kind */
function outline(series, top, kind) {
  return series.map((value, at) => {
    if (value === null) return '';
    const y = (100 - 100 * value / top).toFixed(1), begins = (series[at - 1] ?? null) === null, ends = (series[at + 1] ?? null) === null;
    if (kind === 'bars') return value ? `M${at + 0.1} 100V${y}h.8V100z` : '';
    const start = !begins ? '' : kind === 'area' ? `M${at} 100V${y}` : `M${at} ${y}`;
    return `${start}L${at + 0.5} ${y}${ends ? `h.5${kind === 'area' ? 'V100z' : ''}` : ''}`;
  }).join('');
}

/** @param {string} id @param {string} title @param {Content} figure @param {(value: number) => string} words @param {[Series, 'line' | 'area' | 'bars', string][]} marks */
function chart(id, title, figure, words, marks) {
  const top = ceiling(marks.map(([series]) => series)), most = Math.max(...marks.flatMap(([series]) => series).map(one => one ?? 0));
  return panel(id, title, h('p.figure', {}, figure),
    h('div.plot', {role: 'img', 'aria-label': `${title} in the last five minutes: at most ${words(most)}`},
      h('span.top', {}, words(top)),
      h('svg', {viewBox: `0 0 ${binsKept} 100`, preserveAspectRatio: 'none'},
        h('path.grid', {d: 'M0 0H100M0 50H100M0 100H100'}),
        marks.map(([series, kind, look]) => h('path', {class: `${kind} ${look}`, d: outline(series, top, kind)})))),
    hint(h('span.axis', {}, h('span', {}, '5 min ago'), h('span', {}, 'now'))));
}

/** @param {import('./model.js').Model} model @param {Look} look */
export function chartsView(model, look) {
  const newest = Math.floor(model.lookedAt / binMs);
  const bins = Array.from({length: binsKept}, (_, at) => model.bins.get(newest - binsKept + 1 + at));
  // Nodes end their samples at different moments, so the newest bin may lack some.
  const whole = bins.map((bin, at) => (newest - binsKept + 1 + at) * binMs + 1500 <= model.lookedAt && bin?.traffic.size ? bin : null);
  const rates = whole.map(bin => bin && [...bin.traffic.values()].reduce((sum, one) => sum + 1000 * one.commands / one.ms, 0));
  const [middle, slow] = [0.5, 0.99].map(share => whole.map(bin => bin && quantile(bin.waits, look.wait_bounds, share)));
  const restarts = bins.map(bin => bin?.restarts ?? 0), last = whole.findLastIndex(Boolean);
  const figure = (/** @type {string} */ value, /** @type {string} */ unit) => [h('strong', {}, value), ` ${unit} `];
  const key = (/** @type {string} */ kind) => h('span.key', {class: kind});
  return h('div.charts', {key: 'charts'},
    chart('throughput', 'Throughput', figure(rough(Math.round(rates[last] ?? 0)), 'commands a second'), rough, [[rates, 'area', 'first'], [rates, 'line', 'first']]),
    chart('latency', 'Latency', middle[last] ? [key('first'), figure(span(middle[last]), 'median'), key('second'), figure(span(slow[last] ?? 0), 'p99')] : 'no requests',
      span, [[slow, 'line', 'second'], [middle, 'line', 'first']]),
    chart('restarts', 'Restarts', figure(exact(restarts.reduce((sum, one) => sum + one, 0)), 'in five minutes'), rough, [[restarts, 'bars', 'second']]));
}
