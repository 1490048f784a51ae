// SPDX-License-Identifier: BSD-3-Clause
// Goal: standard tools accept the OpenAPI document and the exported traces, and the market's checkout keeps its books.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {copyFileSync, symlinkSync, writeFileSync} from 'node:fs';
import {json} from 'node:stream/consumers';
import test from 'node:test';
import {launchMarket, serve} from './market_rig.mjs';
import {launched, require, until} from './rig.mjs';

const modules = new URL('../../apps/platform/dashboard/web/node_modules', import.meta.url).pathname;

async function validDocument(origin) {
  const {Validator} = await import(`${modules}/@seriousme/openapi-schema-validator/index.js`);
  const document = await (await fetch(`${origin}/openapi.json`)).json();
  assert.deepEqual(await new Validator().validate(document), {valid: true});
  return document;
}

test('the document is valid for every kind of type', async context => {
  const cluster = await launched('web_nodes', 1, base => ['--http-port', base + 121]);
  context.after(cluster.end);
  assert.match(JSON.stringify(await validDocument(`http://127.0.0.1:${cluster.base + 121}`)), /"oneOf".*"date-time".*"base64"/);
});

test('a generated client calls the market', async context => {
  const {folder, nodes} = await launchMarket(context, 1);
  const run = (tool, ...words) => execFileSync(`${modules}/${tool}`, words, {cwd: folder, stdio: 'inherit'});
  writeFileSync(`${folder}/openapi.json`, JSON.stringify(await validDocument(nodes[0])));
  symlinkSync(modules, `${folder}/node_modules`);
  copyFileSync(new URL('openapi_client.mts', import.meta.url), `${folder}/client.mts`);
  run('.bin/openapi-typescript', 'openapi.json', '-o', 'market.d.ts');
  run('typescript-7/bin/tsc', '--strict', '--skipLibCheck', '--module', 'nodenext', 'client.mts');
  const {tryMarket} = await import(`${folder}/client.mjs`);
  assert.deepEqual(await tryMarket(nodes[0]), [404, 201, null, 'user', 'open', 'bob']);
});

test('a checkout is exported in the schema of OTLP', async context => {
  const exports = [], payments = [];
  let isCollectorUp = false;
  const server = await serve(context, async (request, response) => {
    const body = await json(request);
    if (request.url !== '/v1/traces') {
      payments.push({path: request.url, traceparent: request.headers.traceparent});
      if (request.url === '/charge' && payments.length === 1) response.statusCode = 500;
    } else if (isCollectorUp) {
      exports.push(body);
    } else {
      isCollectorUp = true;
      response.statusCode = 503;
    }
    response.end('{}');
  });
  const {call, token} = await launchMarket(context, 1, '--otlp-endpoint', server, '--trace-sample', 1, '--payment-url', server);
  await call('POST', '/wallet/deposits', {amount: 100});
  await call('POST', '/stock/lamp/deposits', {amount: 2});
  for (let attempt = 0; attempt < 2; attempt++) assert.deepEqual(await call('PUT', '/transfers/t', {to: 'bob', cents: 30}), {amount: 70});
  assert.match((await call('PUT', '/transfers/u', {to: 'bob', cents: 71})).error, /^there is not enough/);
  await call('PUT', '/orders/good', {item: 'lamp', cents: 20});
  await call('POST', '/orders/good/confirmation');
  await call('PUT', '/orders/dear', {item: 'lamp', cents: 500});
  await until(async () => (await call('GET', '/orders/good')).state === 'completed' && (await call('GET', '/orders/dear')).state === 'failed', 'the orders end');
  assert.deepEqual(await call('POST', '/stock/lamp/deposits'), {amount: 1});
  assert.deepEqual(payments.map(payment => payment.path), ['/charge', '/charge', '/ship']);
  const report = await call('POST', '/jobs/report');
  assert.deepEqual(await until(async () => (await call('GET', `/jobs/report/${report.id}`)).result, 'the report is done'), {amount: 80});

  const spans = () => exports.flatMap(body => body.resourceSpans[0].scopeSpans[0].spans);
  const [, traceId, spanId] = payments[0].traceparent.split('-');
  const failed = await until(() => spans().find(span => span.spanId === spanId), 'the call is exported');
  assert.equal(failed.status.code, 2);
  assert.equal(spans().find(span => span.traceId === traceId && !span.parentSpanId).name, 'PUT /orders/{key}');
  assert.ok(spans().some(span => span.name === 'POST /login'), 'the first batch was retried');
  assert.ok(!JSON.stringify(exports).includes(token));

  // These classes are generated from the protocol's .proto files. A field that they lack, or a wrong type, would not survive them.
  // The package is held at version 0.216, because later ones do not have the classes.
  const {ExportTraceServiceRequest: schema} = require('@opentelemetry/otlp-transformer/build/src/generated/root.js').opentelemetry.proto.collector.trace.v1;
  const idDigits = {traceId: 32, spanId: 16, parentSpanId: 16};
  for (const body of exports) {
    const standard = JSON.parse(JSON.stringify(body), (key, value) => {
      if (!idDigits[key]) return value;
      assert.match(value, new RegExp(`^[0-9a-f]{${idDigits[key]}}$`));
      return Buffer.from(value, 'hex').toString('base64');
    });
    const decoded = schema.decode(schema.encode(schema.fromObject(standard)).finish());
    assert.equal(schema.verify(decoded), null);
    assert.deepEqual(schema.toObject(decoded, {longs: String, bytes: String}), standard);
  }
});
