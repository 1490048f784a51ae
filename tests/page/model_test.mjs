// SPDX-License-Identifier: BSD-3-Clause
// Goal: a lasting problem is shown exactly until it is resolved; quantiles are correct; nothing grows without bound.
// Method: the model is fed hand-written cluster reports.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {attentionOf} from '../../apps/platform/dashboard/web/src/attention.js';
import {JobList} from '../../apps/platform/dashboard/web/src/job_list.js';
import {Model, quantile} from '../../apps/platform/dashboard/web/src/model.js';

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

test('jobs that were put aside are found behind many others, and not looked for again', () => {
  const jobs = new JobList(), counts = put_aside => ({job_counts: {kinds: [{put_aside, retries: 0}]}});
  const afters = [counts(0), counts(1), {jobs_put_aside: {jobs: [], next: 'm'}}, {jobs_put_aside: {error: 'no leader'}},
                  {jobs_put_aside: {jobs: [{id: 'p'}], next: 'z'}}, counts(1)].map(report => { jobs.update(report); return jobs.search?.after; });
  assert.deepEqual([afters, jobs.deadLettered], [[undefined, '', 'm', 'm', undefined, undefined], [{id: 'p'}]]);
  jobs.update(counts(0));
  assert.deepEqual(jobs.deadLettered, []);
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
