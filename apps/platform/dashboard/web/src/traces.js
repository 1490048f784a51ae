// SPDX-License-Identifier: BSD-3-Clause
// Lists the slow and failed requests of all nodes, and shows the selected trace.
import {h} from './dom.js';
import {counted, dateAndTime, latency, timeOfDay} from './format.js';
import {detailsLink, detailsPane, filterButtons, listWithDetails, missingNodesHint, searchForm, stateLabel, tokenHint, whenLoaded} from './tab_widgets.js';
import {significantSpans, waterfall} from './waterfall.js';
import {hint, more, table} from './widgets.js';

const rowsMax = 100;

const spansOf = (/** @type {QueryResponses['traces']} */ response) => Object.values(response.nodes).flatMap(node => node?.spans ?? []);

/** Represents each trace by its longest matching request. @param {Span[]} spans @param {string | undefined} order */
function listedSpans(spans, order) {
  const shortestFirst = spans.filter(span => order !== 'failed' || span.has_failed).sort((a, b) => a.duration_us - b.duration_us);
  const longestByTrace = new Map(shortestFirst.map(span => [span.trace, span]));
  const field = order === 'slowest' ? 'duration_us' : 'start_us';
  return [...longestByTrace.values()].sort((a, b) => b[field] - a[field]);
}

/** @param {TabContext} context @param {Span[]} spans */
function traceTable(context, spans) {
  if (spans.length === 0) return hint('No slow or failed requests match.');
  return [
    table('Slow and failed requests', ['Request', 'Started', 'Node', '#Duration'], spans.slice(0, rowsMax).map(span => [
      h('span', {key: span.trace}, detailsLink(context, 'traces', span.trace, span.name), ' ', span.has_failed && stateLabel('failed')),
      timeOfDay(span.start_us / 1000), span.node, latency(span.duration_us / 1000)])),
    more(spans, rowsMax)];
}

/** @param {TabContext} context */
const traceDetails = context => detailsPane(context, 'Trace', null, whenLoaded(context.queries.use('trace', {id: context.selected}), response => {
  const spans = spansOf(response).sort((a, b) => a.start_us - b.start_us);
  if (spans.length === 0) return hint('No responding node has spans of this trace. Nodes keep only recent spans, and lose them when they restart.');
  const {view: {withShortSpans}, controls} = context, significant = significantSpans(spans), shortCount = spans.length - significant.length;
  const toggle = h('input', {type: 'checkbox', checked: withShortSpans, onchange: () => controls.choose({withShortSpans: !withShortSpans})});
  return [
    h('div.toolbar', {},
      hint(`${dateAndTime(spans[0].start_us / 1000)} · ${counted(spans.length, 'span')}`),
      shortCount > 0 && h('label.toggle', {}, toggle, `Show ${counted(shortCount, 'short span')}`)),
    waterfall(withShortSpans ? spans : significant),
    spans.some(span => span.has_failed && !span.error) && tokenHint(context, 'Error messages')];
}));

/** @param {TabContext} context */
export function tracesView(context) {
  const list = whenLoaded(context.queries.use('traces'), response =>
    [traceTable(context, listedSpans(spansOf(response), context.filters.order)), missingNodesHint(context, response, 'spans')]);
  return [
    h('div.toolbar', {},
      filterButtons(context, 'order', [{value: 'newest', label: 'Newest'}, {value: 'slowest', label: 'Slowest'}, {value: 'failed', label: 'Failed only'}]),
      searchForm('Trace ID', id => context.controls.browse('traces', {selected: id.trim().toLowerCase()}))),
    listWithDetails(list, context.selected && traceDetails(context))];
}
