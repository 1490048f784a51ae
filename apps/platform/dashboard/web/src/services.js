// SPDX-License-Identifier: BSD-3-Clause
// Shows the rate, errors and latency of each service, HTTP route and job kind.
import {h} from './dom.js';
import {byName, compact, latency, listed} from './format.js';
import {quantile} from './model.js';
import {requestCount} from './request_rates.js';
import {isInternal, servicesOf} from './service_names.js';
import {filterButtons, missingNodesHint, whenLoaded} from './tab_widgets.js';
import {hint, more, statusIcon, table} from './widgets.js';

const rowsMax = 50;
const trafficTitles = ['#Per second', '#Total', '#Refused', '#Failed', '#Median', '#p99'];

/** @param {RequestSummary | undefined} summary @param {boolean} isRecent @returns {Content[]} */
function trafficCells(summary, isRecent) {
  if (!summary) return trafficTitles.map(() => '–');
  const requests = isRecent ? summary.recent : summary.total;
  const quantiles = [0.5, 0.99].map(share => quantile(requests.counts, summary.bounds, share));
  return [
    summary.perSecond === null ? '–' : compact(Number(summary.perSecond.toFixed(2))),
    compact(requestCount(requests)),
    compact(requests.refused),
    h('span.state', {}, requests.failed > 0 && statusIcon('bad'), compact(requests.failed)),
    ...quantiles.map(ms => ms === null ? '–' : latency(ms))];
}

/** @param {string[]} titles @param {TableRow[]} rows */
const trafficTable = (titles, rows) => rows.length > 0 && [table(`${titles[0]}s`, [...titles, ...trafficTitles], rows.slice(0, rowsMax)), more(rows, rowsMax)];

const applicationNames = (/** @type {Iterable<string>} */ names) => [...new Set(names)].filter(name => !isInternal(name)).sort(byName);

/** A service that has had requests stays listed when no node runs it. @param {TabContext} context @param {boolean} isRecent @returns {TableRow[]} */
function serviceRows({model, report}, isRecent) {
  const services = servicesOf(report), summaries = new Map();
  for (const [name, summary] of model.requests.summaries('service')) summaries.set(name.replace(/^child\//, ''), summary);
  return applicationNames([...services.keys(), ...summaries.keys()]).map(name => {
    const service = services.get(name);
    return [name, service?.kind, listed([...service?.owners ?? []].sort(byName)), ...trafficCells(summaries.get(name), isRecent)];
  });
}

/** @param {Map<string, RequestSummary>} summaries @param {boolean} isRecent @returns {TableRow[]} */
const summaryRows = (summaries, isRecent) => applicationNames(summaries.keys()).map(name => [name, ...trafficCells(summaries.get(name), isRecent)]);

/** @param {TabContext} context */
export function servicesView(context) {
  const {model, queries, filters} = context, isRecent = filters.period === 'recent';
  const tables = [
    trafficTable(['Service', 'Kind', 'Nodes'], serviceRows(context, isRecent)),
    trafficTable(['HTTP route'], summaryRows(model.requests.summaries('http'), isRecent)),
    trafficTable(['Job or workflow'], summaryRows(model.requests.summaries('job'), isRecent))];
  return [
    h('div.toolbar', {}, filterButtons(context, 'period', [{value: 'total', label: 'Since the nodes started'}, {value: 'recent', label: 'Last minute'}]),
      isRecent && hint('Counting starts when you open this tab.')),
    tables.some(Boolean) ? tables : hint('No service is registered, and no request has arrived yet.'),
    whenLoaded(queries.use('requests'), response => missingNodesHint(context, response, 'requests'))];
}
