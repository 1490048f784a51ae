// SPDX-License-Identifier: BSD-3-Clause
// Draws the spans of one trace on a common time axis, each below its parent.
import {h} from './dom.js';
import {latency} from './format.js';
import {errorText, stateLabel} from './tab_widgets.js';
import {more} from './widgets.js';

const rowsMax = 300, indentMax = 8, shortTraceSpans = 15, significantShare = 0.02;

/** Reduces a long trace to its requests, its failed and long spans, and their ancestors. @param {Span[]} spans */
export function significantSpans(spans) {
  if (spans.length <= shortTraceSpans) return spans;
  const byId = new Map(spans.map(span => [span.id, span]));
  const thresholdUs = significantShare * spans.reduce((longest, span) => Math.max(longest, span.duration_us), 0);
  const kept = new Set(spans.filter(span => span.is_entry || span.has_failed || span.duration_us >= thresholdUs));
  // The loop also visits the parents that it adds.
  for (const span of kept) kept.add(byId.get(span.parent) ?? span);
  return [...kept];
}

/** Orders the spans depth first. A span whose parent is missing becomes a root. @param {Span[]} spans */
export function nestedSpans(spans) {
  const byStart = spans.toSorted((a, b) => a.start_us - b.start_us);
  const children = new Map(byStart.map(span => [span.id, /** @type {Span[]} */ ([])]));
  for (const span of byStart) children.get(span.parent)?.push(span);
  /** @type {Map<Span, number>} */
  const depths = new Map();
  // All spans follow the roots, so that those whose parents form a cycle appear too.
  const stack = [...byStart.filter(span => !children.has(span.parent)), ...byStart].map(span => ({span, depth: 0})).reverse();
  for (let row = stack.pop(); row; row = stack.pop()) {
    if (depths.has(row.span)) continue;
    depths.set(row.span, row.depth);
    for (const span of children.get(row.span.id)?.toReversed() ?? []) stack.push({span, depth: row.depth + 1});
  }
  return [...depths].map(([span, depth]) => ({span, depth}));
}

/** @param {Span[]} spans There is at least one. */
export function waterfall(spans) {
  const startUs = spans.reduce((earliest, span) => Math.min(earliest, span.start_us), Infinity);
  const lengthUs = spans.reduce((longest, span) => Math.max(longest, span.start_us + span.duration_us - startUs), 1);
  const rows = nestedSpans(spans).slice(0, rowsMax).map(({span, depth}) => {
    const offsetUs = span.start_us - startUs;
    return h('li', {key: span.id, class: span.has_failed ? 'bad' : 'good', '--depth': Math.min(depth, indentMax)},
      h('p.operation', {}, h('strong', {}, span.name), ' ', span.detail, ' ', h('span.badge', {}, `· ${span.node}`), ' ', span.has_failed && stateLabel('failed')),
      h('span.track', {role: 'img', 'aria-label': `level ${depth + 1}, starts after ${latency(offsetUs / 1000)}`,
                       '--start': (offsetUs / lengthUs).toFixed(4), '--share': (span.duration_us / lengthUs).toFixed(4)}),
      h('span.number', {}, latency(span.duration_us / 1000)),
      errorText(span.error));
  });
  const axis = h('li', {'aria-hidden': true}, h('span.operation', {}), h('span.axis', {}, h('span', {}, '0'), h('span', {}, latency(lengthUs / 1000))));
  return [h('ol.waterfall', {'aria-label': 'Spans'}, axis, rows), more(spans, rowsMax)];
}
