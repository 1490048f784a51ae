// SPDX-License-Identifier: BSD-3-Clause
// Goal: a lasting problem is shown exactly until it is resolved; quantiles are correct; nothing grows without bound.
// Method: the model is fed hand-written cluster reports.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {setImmediate as settle} from 'node:timers/promises';
import {attentionOf} from '../../apps/platform/dashboard/web/src/attention.js';
import {Model, quantile} from '../../apps/platform/dashboard/web/src/model.js';
import {Queries} from '../../apps/platform/dashboard/web/src/queries.js';
import {RequestRates} from '../../apps/platform/dashboard/web/src/request_rates.js';
import {tabsOf} from '../../apps/platform/dashboard/web/src/service_names.js';
import {nestedSpans, significantSpans} from '../../apps/platform/dashboard/web/src/waterfall.js';

/** Returns a function that advances time, reports events of n1, and returns what needs attention. */
function watcher(model = new Model()) {
  let now = 1e9, began = now;
  return (ms, kinds, {life = '1', path = 'app/till'} = {}) => {
    now += ms;
    if (model.seen.n1 && model.seen.n1.life !== life) began = now;
    const list = kinds.map(kind => ({kind, path, ago_ms: 0, reason: {kind: 'error', text: 'no ink'}}));
    const report = {attention: [], names: [], nodes: [{id: 'n1', life, uptime_s: (now - began) / 1000, events: {last: 0, skipped: 0, list}}]};
    model.update({}, report, now);
    return attentionOf(model, report).map(line => `${line.level}: ${line.text}`).join('\n');
  };
}

test('a crash is a note for half a minute, and three are a problem', () => {
  const after = watcher();
  assert.equal(after(0, ['exited', 'restarted']), 'note: n1/app/till has crashed: no ink');
  assert.equal(after(61000, []), '');
  assert.match(after(0, ['exited', 'restarted', 'exited', 'restarted']), /^note/);
  assert.match(after(1000, ['exited']), /^problem: n1.app.till keeps crashing, 3 times/);
});

test('an actor that stays down is a problem until it or its node starts anew', () => {
  for (const [kinds, life] of [[['restarted'], '1'], [['ready'], '1'], [[], '2']]) {
    const after = watcher();
    after(0, ['exited', 'given_up']);
    for (let left = 300; left > 0; --left) after(1000, ['resized'], {path: 'app/pool'});
    assert.equal(after(1000, []), 'problem: n1/app/till has crashed too often, and stays down');
    assert.doesNotMatch(after(1000, kinds, {life}), /till/);
  }
});

test('a handler that blocks is told of after a second, until it goes on', () => {
  const after = watcher();
  assert.deepEqual([after(0, ['blocked']), after(1500, []), after(1, ['unblocked'])], ['', 'note: n1/app/till blocks its thread', '']);
});

test('a query is polled only while a view uses it and the dashboard is not paused', async t => {
  let now = 1e9, sent = 0;
  t.mock.method(Date, 'now', () => now);
  const queries = new Queries(async () => ({data: ++sent}), () => {});
  for (const [ms, isOpen, isPaused, expected] of [[0, true, true, 1], [400, true, false, 1], [2000, true, true, 1], [0, true, false, 2], [9000, false, false, 2]]) {
    now += ms;
    if (isOpen) queries.use('traces');
    queries.refresh(isPaused);
    await settle();
    assert.equal(sent, expected);
  }
});

test('a response from before a change does not replace a newer one', async () => {
  const responders = [], queries = new Queries(() => new Promise(resolve => responders.push(resolve)), () => {});
  for (let round = 0; round < 2; ++round) {
    queries.invalidate();
    queries.use('job');
    queries.refresh(false);
  }
  responders[1]({data: 'new'});
  responders[0]({data: 'old'});
  await settle();
  assert.equal(queries.use('job').data, 'new');
});

test('jobs are found after pages without a match', async () => {
  const pages = {'': {rows: [], next: 'm'}, m: {rows: [{id: 'p'}], next: 'z'}};
  const queries = new Queries(async ({after}) => ({data: pages[after]}), () => {});
  queries.use('jobs', {after: ''});
  queries.refresh(false);
  await settle();
  assert.deepEqual(queries.use('jobs', {after: ''}).data, pages.m);
});

test('request rates add up the nodes, and survive restarts, silent nodes and older releases', () => {
  const rates = new RequestRates(), node = ok => ({requests: [{kind: 'http', name: 'GET /', ok, refused: 0, failed: 0, bounds: [1], counts: [ok, 0]}]});
  for (const [seconds, n1, n2, expected] of [[0, 100, 50, [null, 150, 0]], [10, 120, 60, [3, 180, 30]], [20, 140, 5, [2, 145, 40]], [75, 140, 60, [1, 200, 55]]]) {
    rates.update({nodes: {n1: node(n1), n2: node(n2), n3: null, n4: {error: 'not supported'}}}, 1000 * seconds);
    const {perSecond, total, recent} = rates.summaries('http').get('GET /');
    assert.deepEqual([perSecond, total.ok, recent.counts[0]], expected);
  }
});

test('spans follow their parents despite clock skew, missing parents and cycles', () => {
  const spans = [['early', 'root'], ['root', ''], ['orphan', 'lost'], ['late', 'root'], ['leaf', 'early'], ['x', 'y'], ['y', 'x']]
    .map(([id, parent], start_us) => ({id, parent, start_us}));
  assert.equal(nestedSpans(spans).map(({span, depth}) => span.id + depth).join(' '), 'root0 early1 leaf2 late1 orphan0 x0 y1');
});

test('a long trace keeps its slow and failed spans with their ancestors', () => {
  const spans = Array.from({length: 20}, (_, id) => ({id, parent: id >> 1, duration_us: id === 8 ? 1000 : 1, has_failed: id === 7}));
  assert.deepEqual(significantSpans(spans).map(span => span.id).sort(), [0, 1, 2, 3, 4, 7, 8]);
});

test('only the parts of the program get a tab', () => {
  const tabs = (...names) => tabsOf({names: names.map(name => ({name, owner: 'n1'}))}).join(' ');
  assert.equal(tabs(), '');
  assert.equal(tabs('keyed/bulwark.workflows/1', 'workflow-admin/1', 'key-admin/1'), 'services traces workflows');
  assert.equal(tabs('keyed/cart/1', 'key-admin/1', 'job-desk/1'), 'services traces jobs keys');
});

test('quantiles lie within their buckets', () => {
  const bounds = [0.001, 0.002, 0.004];
  assert.deepEqual([quantile([], bounds, 0.5), quantile([0, 10], bounds, 0.5), quantile([90, 0, 10], bounds, 0.95), quantile([0, 0, 0, 1], bounds, 0.99)], [null, 1.5, 3, 4]);
});

test('a day of crashes takes bounded memory', () => {
  const model = new Model(), after = watcher(model);
  for (let index = 0; index < 3000; ++index) after(30000, ['started', 'exited', 'restarted', 'parked'], {path: `app/${index}`});
  for (const size of [model.events.length, model.routine.length, model.bins.size, model.exits.size, model.conditions.size]) assert.ok(size > 0 && size <= 2000, `${size}`);
});

test('a page that is opened after a restart tells of it for half a minute', () => {
  for (const [uptime_s, is_restart, expected] of [[5, true, ['n1 was restarted']], [40, true, []], [5, false, []]]) {
    const model = new Model(), report = {attention: [], names: [], nodes: [{id: 'n1', life: '2', uptime_s, is_restart, events: {last: 0, skipped: 0, list: []}}]};
    model.update({}, report, 1e9);
    assert.deepEqual(attentionOf(model, report).map(line => line.text), expected);
    assert.equal(model.events.length, Number(is_restart));
  }
});
