// SPDX-License-Identifier: BSD-3-Clause
// Charts the throughput, latency and restarts of the last five minutes.
import {h} from './dom.js';
import {binMs, binsKept, quantile} from './model.js';
import {hint, panel} from './widgets.js';
import {exact, compact, duration} from './format.js';

/** A null entry means that there is no data. @typedef {(number | null)[]} Series */

/** Rounds the largest value up to 1, 2 or 5 times a power of ten. @param {Series[]} seriesList */
function ceiling(seriesList) {
  const largest = Math.max(...seriesList.flat().map(value => value ?? 0)) || 1, power = 10 ** Math.floor(Math.log10(largest));
  return power * ([1, 2, 5].find(factor => factor * power >= largest) ?? 10);
}

/** @param {Series} series @param {number} top @param {'line' | 'area' | 'bars'} kind */
function outline(series, top, kind) {
  return series.map((value, index) => {
    if (value === null) return '';
    const y = (100 - 100 * value / top).toFixed(1), isFirst = (series[index - 1] ?? null) === null, isLast = (series[index + 1] ?? null) === null;
    if (kind === 'bars') return value ? `M${index + 0.1} 100V${y}h.8V100z` : '';
    const opening = kind === 'area' ? `M${index} 100V${y}` : `M${index} ${y}`, closing = kind === 'area' ? 'h.5V100z' : 'h.5';
    return `${isFirst ? opening : ''}L${index + 0.5} ${y}${isLast ? closing : ''}`;
  }).join('');
}

/** @param {string} id @param {string} title @param {Content} figure @param {(value: number) => string} format @param {[Series, 'line' | 'area' | 'bars', string][]} marks */
function chart(id, title, figure, format, marks) {
  const top = ceiling(marks.map(([series]) => series)), largest = Math.max(...marks.flatMap(([series]) => series).map(value => value ?? 0));
  return panel(id, title, h('p.figure', {}, figure),
    h('div.plot', {role: 'img', 'aria-label': `${title} in the last five minutes: at most ${format(largest)}`},
      h('span.top', {}, format(top)),
      h('svg', {viewBox: `0 0 ${binsKept} 100`, preserveAspectRatio: 'none'},
        h('path.grid', {d: 'M0 0H100M0 50H100M0 100H100'}),
        marks.map(([series, kind, colour]) => h('path', {class: `${kind} ${colour}`, d: outline(series, top, kind)})))),
    hint(h('span.axis', {}, h('span', {}, '5 min ago'), h('span', {}, 'now'))));
}

/** @param {import('./model.js').Model} model @param {ClusterReport} report */
export function chartsView(model, report) {
  // Throughput and latency are those of the store. An application without it reports no histogram bounds.
  const bounds = report.wait_bounds ?? [], hasStore = bounds.length > 0;
  const newest = Math.floor(model.updatedAt / binMs);
  const bins = Array.from({length: binsKept}, (_, index) => model.bins.get(newest - binsKept + 1 + index));
  // Nodes complete their samples at different times, so the newest bin may be incomplete.
  const completeBins = bins.map((bin, index) => (newest - binsKept + 1 + index) * binMs + 1500 <= model.updatedAt && bin?.traffic.size ? bin : null);
  const rates = completeBins.map(bin => bin && [...bin.traffic.values()].reduce((sum, traffic) => sum + 1000 * traffic.commands / traffic.ms, 0));
  const [median, p99] = [0.5, 0.99].map(share => completeBins.map(bin => bin && quantile(bin.waits, bounds, share)));
  const restarts = bins.map(bin => bin?.restarts ?? 0), last = completeBins.findLastIndex(Boolean);
  const figure = (/** @type {string} */ value, /** @type {string} */ unit) => [h('strong', {}, value), ` ${unit} `];
  const key = (/** @type {string} */ kind) => h('span.key', {class: kind});
  return h('div.charts', {key: 'charts'},
    hasStore && chart('throughput', 'Throughput', figure(compact(Math.round(rates[last] ?? 0)), 'commands per second'), compact, [[rates, 'area', 'first'], [rates, 'line', 'first']]),
    hasStore && chart('latency', 'Latency', median[last] ? [key('first'), figure(duration(median[last]), 'median'), key('second'), figure(duration(p99[last] ?? 0), 'p99')] : 'no store commands',
      duration, [[p99, 'line', 'second'], [median, 'line', 'first']]),
    chart('restarts', 'Restarts', figure(exact(restarts.reduce((sum, count) => sum + count, 0)), 'in five minutes'), compact, [[restarts, 'bars', 'second']]));
}
