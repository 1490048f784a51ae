// SPDX-License-Identifier: BSD-3-Clause
// Goal: the dashboard's port rejects other sites, requires a token for changes and users' data, and survives malformed input; `top` and
// the files for Prometheus and Grafana match what nodes report.
// Method: plain HTTP to real nodes.
import assert from 'node:assert/strict';
import {spawnSync} from 'node:child_process';
import {readFileSync, writeFileSync} from 'node:fs';
import http from 'node:http';
import {text} from 'node:stream/consumers';
import {after, test} from 'node:test';
import {bin, launched, say, until} from './rig.mjs';

const cluster = await launched('tutorial_6_front', 3, base => ['--http-base-port', base + 120]), [dashboardUrl] = await cluster.pages();
after(cluster.end);

/** Unlike fetch, it sends any header. */
const call = (path, body, headers = {}, method = 'POST') => new Promise((resolve, reject) =>
  http.request(dashboardUrl + path, {method, headers, agent: false}, async response => resolve({status: response.statusCode, headers: response.headers, body: await text(response)}))
    .on('error', reject).end(typeof body === 'string' ? body : JSON.stringify(body)));
const tokenFor = async (...words) => ({authorization: `Bearer ${(await cluster.run('page', '--operate', ...words)).split('=')[1]}`});
const kill = {do: 'kill', node: 'n2', actor: 'speaker'};

test('other sites read nothing', async () => {
  for (const headers of [{origin: 'http://other.example'}, {origin: 'null'}, {origin: 'http://127.0.0.1.other.example'}, {host: 'other.example', origin: 'http://other.example'}]) {
    const response = await call('look', {}, headers);
    assert.deepEqual([response.status, response.headers['access-control-allow-origin']], [403, undefined], JSON.stringify(headers));
  }
  assert.equal((await call('look', {}, {origin: 'http://localhost:1'})).headers['access-control-allow-origin'], 'http://localhost:1');
  assert.equal((await call('query', {query: 'traces'}, {origin: 'http://other.example'})).status, 403);
  assert.equal((await call('livez', '', {host: 'other.example'}, 'GET')).status, 200);
  assert.match((await call('', '', {}, 'GET')).headers['content-security-policy'], /^default-src 'none'; script-src 'self';.*connect-src 'self' http:..127.0.0.1:\* http:..localhost:\*$/);
});

test('a change takes a token that has not ended and was not revoked', async () => {
  for (const headers of [{}, {authorization: 'Bearer '}, {authorization: 'Bearer wrong'}]) assert.equal((await call('change', kill, headers)).status, 401);
  assert.equal((await call('look', kill)).status, 200);
  assert.doesNotMatch(await cluster.run('events', 'n2'), /exited/);
  const lasting = await tokenFor(), short = await tokenFor('--for', 1);
  await cluster.run('restart', 'n1');
  await until(async () => (await call('change', kill, lasting)).status === 200, 'the token counts behind a restart');
  await until(async () => (await call('change', {}, short)).status === 401, 'the token ends');
  await cluster.run('page', '--revoke');
  assert.equal((await call('change', kill, lasting)).status, 401);
});

/** Starts one node of the program. `post` returns the status and the body as one text. */
async function applicationFor(t, program, portOption) {
  const application = await launched(program, 1, base => [portOption, base + 120]);
  t.after(application.end);
  const [url, token] = (await application.run('page', '--operate')).split('#token=');
  async function post(path, body, secret) {
    const response = await fetch(url + path, {method: 'POST', body: JSON.stringify(body), headers: secret ? {authorization: `Bearer ${secret}`} : {}});
    return `${response.status} ${await response.text()}`;
  }
  return {port: application.base + 121, token, post};
}

test('without a token, a job shows neither input nor result and cannot be changed', async t => {
  const {port, token, post} = await applicationFor(t, 'example_jobs', '--lines-base-port'), job = {query: 'job', id: 'j1'};
  await until(async () => /^(OK|KNOWN)/.test(await say(port, 'SUBMIT j1 plain private')), 'a job is taken');
  await until(async () => /done:private/.test(await post('query', job, token)), 'an operator sees the result');
  for (const secret of ['', 'wrong']) {
    assert.match(await post('query', {...job, is_operator: true, do: 'cancel_job', job: 'j1', what: 'cancel'}, secret), /^200 (?!.*private)/);
    assert.match(await post('change', {do: 'cancel_job', job: 'j1'}, secret), /^401/);
  }
  assert.doesNotMatch(await post('look', {...job, do: 'query', is_operator: true}), /private/);
  assert.match(await post('query', job), /"state":"done"/);
});

test('without a token, no query shows a key or changes a workflow', async t => {
  const {port, token, post} = await applicationFor(t, 'example_checkout', '--http-base-port'), trace = '1234'.repeat(8);
  const order = {method: 'POST', body: '{"item": "private"}', headers: {traceparent: `00-${trace}-${'1'.repeat(16)}-01`}};
  await until(async () => (await fetch(`http://127.0.0.1:${port}/workflows/order/w1`, order)).ok, 'an order starts');
  await until(async () => /private.*"state":"waiting"/.test(await post('query', {query: 'workflow', id: 'w1'}, token)), 'the order waits');
  await fetch(`http://127.0.0.1:${port}/workflows/order/w2`, {...order, body: '{"item": "private", "pieces": 99}'});
  await until(async () => /private.*out of stock.*"state":"failed"/.test(await post('query', {query: 'workflows'}, token)), 'an error names the key');
  for (const [query, id] of [['workflows'], ['workflow', 'w2'], ['workflow', 'w1'], ['key_counts'], ['requests'], ['traces'], ['trace', trace]])
    assert.match(await post('query', {query, id, is_operator: true, action: 'cancel'}), /^200 (?!.*private)/);
  assert.match(await post('query', {query: 'trace', id: trace}), /"name":"[^"]*stock/);
  for (const query of ['keys', 'key']) {
    const request = {query, service: 'stock', id: 'private', is_operator: true};
    for (const secret of ['', 'wrong']) assert.match(await post('query', request, secret), /^401/);
    assert.match(await post('query', request, token), /^200 .*private/);
  }
  assert.match(await post('query', {query: 'workflow', id: 'w1'}), /"state":"waiting"/);
});

test('nonsense gets an answer, and crashes nothing', async () => {
  const token = await tokenFor(), oddValues = [null, -1, 1e300, '', 'n1', 'n99', '/', 'control/x', 'a\n\u0000', [], [1], {}, {n1: 1}, {n1: {life: 1, events: -1}}, true];
  for (const body of ['', '[]', '{', `${'['.repeat(30000)}${']'.repeat(30000)}`, `{"a":${'['.repeat(20000)}${']'.repeat(20000)}}`]) assert.equal((await call('look', body)).status, 400);
  for (const value of oddValues) {
    for (const name of ['seen', 'node', 'tree', 'actor', 'routers', 'jobs', 'jobs_after']) assert.equal((await call('look', {node: 'n1', [name]: value})).status, 200, name + value);
    assert.equal((await call('query', {query: value})).status, 400);
    for (const query of ['jobs', 'workflow', 'keys', 'key', 'trace']) {
      const {status} = await call('query', {query, service: 'cart', id: value, state: value, prefix: value, after: value}, token);
      assert.ok([200, 409].includes(status), query + value);
    }
    for (const order of [{do: 'cancel_workflow', workflow: value}, {do: value}, {do: 'kill', node: 'n1', actor: value}, {do: 'retry_job', job: value}, {do: 'save_state', node: value}])
      assert.equal((await call('change', order, token)).status, 409, JSON.stringify(order));
  }
  assert.equal((await call('../monitor.port', '', {}, 'GET')).status, 404);
  assert.doesNotMatch(await cluster.run('events', 'n1'), /exited/);
});

test('top shows verdict, traffic and crashes, on a terminal again and again', async () => {
  await cluster.run('kill', 'n3/speaker');
  await until(async () => await say(cluster.base + 101, 'INCR n') && /healthy[^]*COMMANDS\/S.*\nn1 +\d+ +[1-9][^]*n3 .*exited +speaker/.test(await cluster.run('top')), 'top');
  const line = `timeout --foreground 4 ${bin}/tutorial_6_front top --dir ${cluster.folder}`;
  const {stdout} = spawnSync('python3', ['-c', 'import pty, sys; pty.spawn(sys.argv[1:])', ...line.split(' ')], {encoding: 'utf8'});
  assert.ok(stdout.split('\x1b[H').length > 2, stdout);
});

test('alerts and the dashboard ask for metrics and labels that exist', async t => {
  const folder = new URL('../../apps/package/monitoring/', import.meta.url).pathname;
  await until(async () => (await fetch(`http://127.0.0.1:${cluster.base + 121}/services/pricer/quote`, {method: 'POST', body: '{}'})).ok, 'a router is made');
  await cluster.run('partition');
  await cluster.run('backups', 'on', `${cluster.folder}/archive`, '--key-file', `${cluster.folder}/key`, '--wait', '0');
  await until(async () => /^(?=[^]*bulwark_partition_)(?=[^]*bulwark_backup_)/.test((await call('metrics', '', {}, 'GET')).body), 'partitions and backups have metrics');
  const metrics = (await call('metrics', '', {}, 'GET')).body, program = readFileSync(`${bin}/bulwark`);
  const onlyInTrouble = {bulwark_warning: 'node about level', bulwark_handler_blocking_seconds: 'node child'};
  const targets = JSON.parse(readFileSync(`${folder}dashboard.json`)).panels.flatMap(panel => panel.targets);
  const alerts = readFileSync(`${folder}alerts.yml`, 'utf8');
  const queries = [...targets.map(target => `${target.expr} ${target.legendFormat}`), ...alerts.split(/- (?:alert|record):/).slice(1)];
  assert.ok(queries.length > 15);
  for (const query of queries) {
    for (const [name] of query.matchAll(/job:bulwark_[\w:]+/g)) assert.ok(alerts.includes(`record: ${name}\n`), `no rule records ${name}`);
    const known = [...query.matchAll(/(?<!job:)bulwark_\w+/g)].map(([name]) =>
      program.includes(`${name}\0`) && onlyInTrouble[name] || metrics.match(new RegExp(`^${name}\\{.*`, 'm'))?.[0] || assert.fail(`there is no ${name}`));
    for (const [, label] of query.matchAll(/(?:\{\{|\$labels\.)(\w+)/g)) assert.match(`job instance ${known}`, new RegExp(`\\b${label}\\b`), query);
  }
  const rules = spawnSync('promtool', ['test', 'rules', new URL('alerts_test.yml', import.meta.url).pathname], {encoding: 'utf8'});
  if (rules.error) return t.diagnostic('no query is run: promtool is not installed');
  const asRules = targets.map(target => ({record: 'panel', expr: target.expr.replace(/\$__\w+/g, '1m')}));
  writeFileSync(`${cluster.folder}/panels.yml`, JSON.stringify({groups: [{name: 'panels', rules: asRules}]}));
  for (const result of [rules, spawnSync('promtool', ['check', 'rules', `${cluster.folder}/panels.yml`], {encoding: 'utf8'})]) assert.equal(result.status, 0, result.stdout + result.stderr);
});
