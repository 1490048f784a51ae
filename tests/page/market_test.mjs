// SPDX-License-Identifier: BSD-3-Clause
// Goal: a page of another origin logs in, bids, and sees bids live through kills and a rolling restart, and is told of every gap.
import assert from 'node:assert/strict';
import {readFile} from 'node:fs/promises';
import test from 'node:test';
import {setTimeout as sleep} from 'node:timers/promises';
import {launchMarket, serve, webDir} from './market_rig.mjs';
import {startBrowser, until} from './rig.mjs';

test('live bids survive kills and a rolling restart', async context => {
  const origin = await serve(context, async (request, response) => {
    const name = request.url.match(/^\/(\w+\.\w+)/)?.[1] ?? 'index.html';
    response.setHeader('Content-Type', {html: 'text/html', js: 'text/javascript', css: 'text/css'}[name.split('.')[1]]);
    response.end(await readFile(`${webDir}/${name}`));
  });
  const market = await launchMarket(context, 3, '--http-origins', origin), browser = await startBrowser(), faults = [], pages = [];
  context.after(() => browser.close());
  const title = '<b>lamp</b>', user = '<img src=x>';
  await market.call('PUT', '/auctions/lamp', {title});
  for (const query of [`api=${market.nodes}`, `api=${market.nodes.toReversed()}&websocket`]) {
    const page = await browser.newPage();
    page.on('pageerror', problem => faults.push(problem.stack));
    await page.goto(`${origin}/?${query}`);
    await page.getByLabel('Your name').fill(user);
    await page.getByRole('button', {name: 'Log in'}).click();
    await page.getByRole('button', {name: title}).click();
    await page.getByLabel('Your bid').fill(String(pages.push(page)));
    await page.getByRole('button', {name: 'Bid', exact: true}).click();
    await page.getByText(`Bid ${pages.length}: ${pages.length} cents by ${user}`).waitFor();
  }

  let cents = pages.length, isBidding = true;
  context.after(() => { isBidding = false; });
  const bidding = (async () => {
    for (; isBidding; await sleep(80)) assert.equal((await market.call('POST', '/auctions/lamp/bids', {cents: ++cents})).bids, cents);
  })();
  /** Returns the numbers of the bids that a page has received, with 0 for a notice. */
  const feedOf = async page => (await page.locator('#feed li').allTextContents()).reverse().map(text => Number(text.match(/^Bid (\d+)/)?.[1] ?? 0));
  const expectLiveBids = async () => {
    await until(() => market.run('status'), 'the cluster is healthy');
    const before = cents;
    for (const page of pages) await until(async () => Math.max(...await feedOf(page)) > before, 'a page gets a new bid');
  };
  for (const node of ['n1', 'n2', 'n3']) {
    await market.run('kill', node);
    await expectLiveBids();
  }
  if (process.env.BULWARK_TIER === 'long') {
    const frozen = `n${(await pages[0].locator('#connection').textContent()).at(-1)}`;
    await market.run('pause', frozen);
    await until(async () => /^Live/.test(await pages[0].locator('#connection').textContent()) &&
      !(await pages[0].locator('#connection').textContent()).endsWith(frozen[1]), 'the page leaves a frozen node');
    await market.run('resume', frozen).catch(() => {}); // An expired lease may have killed it.
    await expectLiveBids();
  }
  await market.run('rolling-restart');
  await expectLiveBids();
  isBidding = false;
  await bidding;

  for (const page of pages) {
    await page.locator('#price').getByText(`${cents} cents by ann`).waitFor();
    const feed = await feedOf(page);
    feed.forEach((number, index) => assert.ok(number === 0 || feed[index - 1] === 0 || feed[index - 1] === number - 1, `an untold gap before ${number}: ${feed}`));
    assert.ok(feed.filter(number => number === 0).length > 2);
    assert.equal(await page.locator('main img, main b').count(), 0);
  }
  assert.deepEqual(faults, []);
});
