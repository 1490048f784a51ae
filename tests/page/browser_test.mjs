// SPDX-License-Identifier: BSD-3-Clause
// Goal: the dashboard shows faults and recoveries, makes changes only after confirmation, escapes text, and is accessible.
// Method: Chromium on real nodes; axe-core in both themes and widths; a mock of a cluster that is too large for a test machine.
import assert from 'node:assert/strict';
import {mkdtempSync, readFileSync, renameSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {after, test} from 'node:test';
import {crowd} from './crowd.mjs';
import {faults} from './faults.mjs';
import {launched, openPage, require, say, startBrowser, until} from './rig.mjs';

const browser = await startBrowser();
after(() => browser.close());

async function pageFor(t, address, options) {
  const page = await openPage(browser, address, options);
  t.after(() => page.close().then(() => assert.deepEqual(page.faults, [])));
  return page;
}

async function clusterFor(t, ...options) {
  const cluster = await launched(...options);
  t.after(cluster.end);
  return cluster;
}

const jobClusterFor = t => clusterFor(t, 'example_jobs', 3, base => ['--lines-base-port', base + 110]);
const press = (page, name) => page.getByRole('button', {name}).click();
const openTab = (page, name) => page.getByRole('tab', {name}).click();
const hostile = '<img/src=x/onerror=alert(1)>`&amp;"';

async function find(page, label, text) {
  await page.getByRole('searchbox', {name: label}).fill(text);
  await page.keyboard.press('Enter');
}

async function assertShownAsText(page, selector, text) {
  await until(async () => (await page.locator(selector).textContent()).includes(text), `${selector} shows ${text}`);
  assert.equal(await page.locator('main img').count(), 0);
}

async function assertAccessible(page, scope = 'html') {
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), page.viewportSize().width);
  if (!await page.evaluate(() => 'axe' in window)) await page.evaluate(require('axe-core').source);
  const audit = await page.evaluate(selector => axe.run(selector, {preload: false}), scope);
  assert.deepEqual(audit.violations.map(violation => `${violation.id}: ${violation.nodes.map(node => node.target)}`), []);
}

/** Audits the open tab on a phone in the dark theme, and on a desktop in the light theme. */
async function auditTab(page) {
  for (const width of [320, 1280]) {
    await page.setViewportSize({width, height: 900});
    await press(page, 'Dark');
    await assertAccessible(page, '#application');
  }
}

for (const [name, play] of Object.entries(faults))
  test(`${name} shows, and ends`, async t => t.diagnostic(`shown after ${Math.round(await play(browser))} ms`));

test('with no node left it says so, and goes on when they are back', async t => {
  const cluster = await clusterFor(t), page = await pageFor(t, cluster.greeting.match(/look at it: (\S+)/)[1]);
  await cluster.run('down');
  await page.shows('#attention', /No node answers/);
  await cluster.run('up', '--detach');
  await page.shows('#attention', /Healthy/);
});

test('commands of clients show as throughput and latency, also those from before it was opened', async t => {
  const cluster = await clusterFor(t);
  for (let left = 300; left > 0; --left) await say(cluster.base + 102, 'INCR count');
  const page = await pageFor(t, await cluster.run('page'));
  for (const [title, figure] of [['Throughput', '[1-9]'], ['Latency', '(?!0 )']])
    await page.getByRole('img', {name: new RegExp(`^${title}.*at most ${figure}`)}).waitFor();
});

test('a token lets it change things, each asked once more and logged', async t => {
  const cluster = await clusterFor(t), address = await cluster.run('page', '--operate'), page = await pageFor(t, address);
  assert.doesNotMatch(page.url(), /token/);
  assert.equal(await page.locator('#application').count(), 0);
  await page.locator('[data-path=speaker]').click();
  await press(page, /^Kill: /);
  await press(page, 'Cancel');
  assert.doesNotMatch(cluster.log('n1'), /page: /);
  await press(page, /^Kill: /);
  await press(page, 'Kill it');
  await page.shows('#events', /n1\/speaker restarted in/);
  assert.match(cluster.log('n1'), /page: \S+ at 127.0.0.1 asks for .*"speaker".*"kill"/);

  const follower = page.locator('.node', {hasText: 'follower'}).last(), id = (await follower.getAttribute('id')).slice(-2);
  await follower.click();
  await press(page, /^Make leader/);
  await press(page, 'Move the leader');
  await page.shows('#attention', new RegExp(`${id} is the leader`));

  for (const [node, outcome] of [['n1', /Drain n1: (done|the node has not answered)/], ['n2', /Drain n2: .*without n2/]]) {
    await page.locator(`#node-${node}`).click();
    await press(page, /^Drain: /);
    await press(page, 'Drain it');
    await page.shows('#outcome', outcome);
    await page.shows('#node-n1', /out of reach/);
  }
  assert.equal(JSON.parse(await cluster.run('ps', '-o', 'json')).map(node => node.state).join(), 'down,up,up');
  for (const file of ['n1.log', 'n2.log', 'n2/page-tokens.json']) assert.ok(!readFileSync(`${cluster.folder}/${file}`, 'utf8').includes(address.split('=')[1]));

  const other = await pageFor(t, await cluster.run('page'));
  await other.locator('[data-path=speaker]').click();
  assert.equal(await other.locator('button.change').count(), 0);
});

test('jobs show their attempts and traces as text, and can be filtered, retried and cancelled', async t => {
  const cluster = await jobClusterFor(t), submit = line => until(async () => /^(OK|KNOWN)/.test(await say(cluster.base + 111, line)), line);
  await submit(`SUBMIT ${hostile} poison <img/src=input>`);
  for (let number = 10; number <= 30; ++number) await submit(`AFTER 3600000 later${number} plain x`);
  const page = await pageFor(t, await cluster.run('page', '--operate'));
  await page.shows('#services', /countsinstancesn1, n2, n3.*schedulercluster singletonn\d.*Job or workflow.*task/);
  await page.shows('.tabs', /^ServicesJobsTraces$/);
  await page.shows('#attention', /1 job of the kind task failed/);
  await assertShownAsText(page, '#events', `cannot digest ${hostile}`);

  await press(page, /^Show the dead-lettered/);
  await assertShownAsText(page, '.list', `cannot digest ${hostile}`);
  await page.locator('.list .link').click();
  await assertShownAsText(page, '#details', '"payload": "<img/src=input>"');
  await press(page, /^Retry: /);
  await press(page, 'Retry it');
  await page.shows('#outcome', /done/);
  await until(async () => /dead=1 retries=(9|10) /.test(await say(cluster.base + 111, 'COUNTS')), 'it has had its tries again');
  await page.shows('#details', /Attempt 5 on n\d.*cannot digest.*Attempt 1 on n\d.*cannot digest/);

  await press(page, 'waiting 21');
  await page.shows('.list', /later29/);
  await press(page, 'Next');
  await press(page, 'later30');
  await press(page, /^Cancel: /);
  await press(page, /^Cancel the job/);
  await page.shows('#jobs', /waiting 20.*No jobs match/);

  await page.getByRole('tab', {name: 'Jobs'}).press('ArrowRight');
  await press(page, 'Failed only');
  await page.locator('.list .link', {hasText: 'task'}).first().click();
  await assertShownAsText(page, '.waterfall', `cannot digest ${hostile}`);
  await auditTab(page);
});

test('workflows show their steps and keys their states, and a reader sees neither keys nor inputs', async t => {
  const cluster = await clusterFor(t, 'example_checkout', 3, base => ['--http-base-port', base + 120]), id = '<img src=x>';
  for (const [order, item] of [[id, hostile], ['plain', 'tea']]) {
    const url = `http://127.0.0.1:${cluster.base + 121}/workflows/order/${encodeURIComponent(order)}`;
    await until(async () => (await fetch(url, {method: 'POST', body: JSON.stringify({item, pieces: 3})})).ok, 'an order starts');
  }
  const page = await pageFor(t, await cluster.run('page'));
  await page.shows('#services', /stock.*HTTP route.*POST \/workflows\/order/);
  assert.doesNotMatch(await page.locator('#services').textContent(), /bulwark\.|-admin/);
  await auditTab(page);
  await openTab(page, 'Workflows');
  await press(page, id);
  await page.shows('#details', /call stock\/\*\/reserve · .*, took .*succeeded.*charge · .*, took .*succeeded.*signal confirmed.*pending.*need a valid operator token/);
  assert.equal(await page.locator('button.change').count(), 0);
  await openTab(page, 'Keys');
  await page.shows('#keys', /stock2.*need a valid operator token/);

  await page.goto(await cluster.run('page', '--operate'));
  await page.shows('.list', /tea/);
  await find(page, 'Key prefix', '<img');
  await page.locator('.list .link').click();
  await page.shows('#details', /"pieces": 7/);
  await assertShownAsText(page, '#details', hostile);
  await auditTab(page);

  await openTab(page, 'Workflows');
  await assertShownAsText(page, '#details', `stock/${hostile}/reserve`);
  await auditTab(page);
  await find(page, 'Tag', 'tea');
  await page.shows('.list', /No workflows match/);
  await find(page, 'Tag', '');
  await find(page, 'Kind', 'order');
  await press(page, 'Last hour');
  await page.shows('.list', /plainorderwaiting/);
  await press(page, id);
  await press(page, /^Cancel: /);
  await press(page, /^Cancel the workflow/);
  await page.shows('#details', /Statecancelled.*compensation: step refund · .*succeeded/);
  assert.equal(await page.getByRole('button', {name: /^Retry: /}).count(), 0);
  await press(page, /^Start over: /);
  await press(page, 'Run all steps again');
  await page.shows('#details', /Statewaiting/);
});

test('an operator finds keys by the fields of their indexes', async t => {
  const cluster = await clusterFor(t, 'example_ledger', 1, base => ['--http-base-port', base + 120]);
  for (const [key, tag] of [['savings', 'New York'], ['holiday', hostile]]) {
    const request = {method: 'PUT', headers: {Authorization: 'Bearer ann'}, body: JSON.stringify({email: key, tags: [tag]})};
    await until(async () => (await fetch(`http://127.0.0.1:${cluster.base + 121}/accounts/${key}`, request)).ok, 'an account is opened');
  }
  const page = await pageFor(t, await cluster.run('page', '--operate'));
  await openTab(page, 'Keys');
  await page.shows('.list', /ann\/holiday.*ann\/savings.*emailuniqueready/);
  await find(page, 'Conditions', 'tags = "New York" status=open');
  await page.shows('.list', /State sizeann\/savings/);
  await press(page, 'ann/savings');
  await page.shows('#details', /historycollection1/);
  await auditTab(page);
  await find(page, 'Conditions', 'cents>5');
  await page.shows('.list', /add index_by\(&account::cents\)/);
});

test('schedules are listed, and an operator pauses, runs and resumes one', async t => {
  const cluster = await clusterFor(t, 'example_bank', 3, base => ['--http-base-port', base + 120]);
  const page = await pageFor(t, await cluster.run('page'));
  await openTab(page, 'Schedules');
  await page.shows('#schedules', /nightlyactive30 2 \* \* \* Europe\/Berlinjob total/);
  assert.equal(await page.locator('button.change').count(), 0);

  await page.goto(await cluster.run('page', '--operate'));
  await openTab(page, 'Schedules');
  await press(page, /^Pause: /);
  await press(page, 'Pause it');
  await page.shows('#schedules', /nightlypaused/);
  await press(page, /^Run now: /);
  await press(page, 'Run it');
  await page.shows('#schedules', /nightly@\d+/);
  await auditTab(page);
  await press(page, /^Resume: /);
  await press(page, 'Resume it');
  await page.shows('#schedules', /nightlyactive/);
  await press(page, /^nightly@/);
  await page.shows('#details', /Statedone/);
});

test('routers show their workers, and keyed services where they live', async t => {
  const cluster = await clusterFor(t, 'tutorial_6_front', 3, base => ['--http-base-port', base + 120]);
  await until(async () => (await fetch(`http://127.0.0.1:${cluster.base + 121}/services/pricer/quote`, {method: 'POST', body: '{"pieces": 4}'})).ok, 'a quote');
  const page = await pageFor(t, await cluster.run('page'));
  await page.shows('#routers', /pricer 1 done.*pricer\/\S*1.*pricer\/\S*2.*pricer\/\S*3/);
  await page.shows('#services', /cartkeyed actorsn1, n2, n3/);
  assert.equal(await page.locator('[data-path=consensus]').count(), 0);
  await page.getByLabel('System actors').check();
  await page.shows('.tree', /consensus.*replica/);
});

test('the keyboard reaches an actor and kills it, and keeps its place meanwhile', async t => {
  const cluster = await clusterFor(t), page = await pageFor(t, await cluster.run('page', '--operate'));
  const focused = () => page.evaluate(() => document.activeElement.getAttribute('aria-label') ?? document.activeElement.textContent);
  const keys = async (...names) => { for (const name of names) await page.keyboard.press(name); };
  await until(async () => await keys('Tab') || /^root /.test(await focused()), 'the tree has the focus');
  await keys('End', 'Enter', 'Tab');
  assert.equal(await focused(), 'Kill: Kill n1/clients/front?');
  await keys('Enter');
  assert.equal(await focused(), 'Cancel');
  await keys('Escape');
  await page.waitForSelector('dialog:empty', {state: 'attached'});
  await keys('Enter', 'Tab', 'Enter');
  await page.shows('#events', /clients\/front restarted in/);
  assert.equal(await focused(), 'Kill: Kill n1/clients/front?');
});

test('no rule of accessibility is broken, in any theme or width', async t => {
  const cluster = await jobClusterFor(t), address = await cluster.run('page', '--operate');
  await until(async () => /^(OK|KNOWN)/.test(await say(cluster.base + 111, 'SUBMIT j1 poison x')), 'a job is taken');
  await until(async () => /dead=1/.test(await say(cluster.base + 111, 'COUNTS')), 'it is put aside');
  await cluster.run('drain', 'n3');
  for (const colorScheme of ['light', 'dark'])
    for (const width of [1280, 320]) {
      const page = await pageFor(t, address, {colorScheme, reducedMotion: 'reduce', viewport: {width, height: 800}});
      await cluster.run('kill', 'n1/front');
      await page.locator('.fresh[data-path="clients/front"]').click();
      await press(page, 'Pause');
      await openTab(page, 'Jobs');
      await find(page, 'Job ID', 'j1');
      await page.shows('#details', /dead-lettered/);
      assert.equal(await page.evaluate(() => getComputedStyle(document.querySelector('.fresh')).animationName), 'none');
      await assertAccessible(page);
      await page.close();
    }
});

test('of a crowd it draws a bounded part, and finds the rest', async t => {
  const mock = await crowd(), page = await pageFor(t, mock.address);
  t.after(mock.end);
  assert.equal(await page.locator('.node').count(), 100);
  await page.shows('#attention', /needs attention.*Many actors are crashing/);
  await page.shows('#services', /service0instances.*older release/);
  assert.doesNotMatch(await page.locator('main').textContent(), /undefined|NaN|null/);
  assert.ok(await page.locator('*').count() < 5000);
  await page.getByRole('searchbox').fill('pool7/worker999');
  await page.shows('.tree', /^root.*pool7[^\d]*worker999[^\d]*$/);
});

test('the map of partitions follows a failure and its repair', async t => {
  const cluster = await clusterFor(t, 'bulwark', 4, () => ['--replace-after-s', 4]), page = await pageFor(t, await cluster.run('page'));
  await cluster.run('partition');
  await page.shows('#partitions', /p0.*leader.*jobs.*serving/);
  await until(() => cluster.run('drain', 'n4'), 'n4 can stop');
  await page.shows('#partitions', /down/);
  await page.shows('#partitions', /moving from n4/);
  await press(page, 'Pause');
  await assertAccessible(page);
});

test('keys on disk show the files and the budget of each node, and backups their lag and their failure', async t => {
  const cluster = await clusterFor(t, 'bulwark-notes', 1, base => ['--lines-base-port', base + 110, '--keys-on-disk', '--storage-memory-mib', 32]);
  const page = await pageFor(t, await cluster.run('page'));
  await page.shows('#storage', /Cache hits.*n1.*32 MiB/);
  const folder = mkdtempSync(join(tmpdir(), 'bulwark-backups-'));
  t.after(() => rmSync(folder, {recursive: true}));
  await cluster.run('backups', 'on', join(folder, '<archive>'), '--key-file', join(folder, 'key'), '--interval', '1s');
  await page.shows('#backups', /<archive>.*Newest restore point.*ago.*Newest verified point\s*None yet/);
  renameSync(join(folder, '<archive>'), join(folder, 'unmounted'));
  await page.shows('#backups', /Error.*there is no directory/);
  await press(page, 'Pause');
  await assertAccessible(page);
});
