// SPDX-License-Identifier: BSD-3-Clause
// Each scenario injects a fault, and checks that the dashboard shows it and the recovery. It returns the milliseconds until the fault showed.
import {setTimeout as sleep} from 'node:timers/promises';
import {cabled, launched, openPage} from './rig.mjs';

const awaitHealthy = page => page.shows('#attention', /^Healthy.*3 of 3/);

async function timed(page, cause, selector, pattern) {
  await sleep(400 * Math.random());  // The fault occurs at a random time between two polls.
  const begin = performance.now(), caused = cause();
  await page.shows(selector, pattern);
  const elapsedMs = performance.now() - begin;
  await caused;
  return elapsedMs;
}

/** Runs `play` with that node's dashboard open. The cluster must be healthy before and after. */
const scenario = (start, node, play) => async browser => {
  const cluster = await start();
  let page;
  try {
    page = await openPage(browser, (await cluster.pages())[node - 1]);
    await awaitHealthy(page);
    const elapsedMs = await play(cluster, page);
    await awaitHealthy(page);
    if (page.faults.length > 0) throw new Error(page.faults.join('\n'));
    return elapsedMs;
  } finally {
    await page?.close();
    await cluster.end();
  }
};

export const faults = {
  'a killed node': scenario(launched, 2, async (cluster, page) => {
    const elapsedMs = await timed(page, () => cluster.run('kill', 'n1'), '#attention', /n1 (is out of reach|is starting|was restarted)/);
    await page.shows('#events', /n1 runs in a new process/);
    return elapsedMs;
  }),
  'a crashed actor': scenario(launched, 1, async (cluster, page) => {
    const elapsedMs = await timed(page, () => cluster.run('kill', 'n2/session1'), '#attention', /n2\/clients\/sessions\/session1 has crashed/);
    await page.getByRole('button', {name: 'Show n2/clients/sessions/session1'}).click();
    await page.shows('[data-path="clients/sessions/session1"]', /back in|1 restart/);
    await page.shows('#actor', /up for.*Restarts1Mailbox.*permanent.*Recent exits.*kill/);
    await page.shows('#restarts', /1 in five minutes/);
    return elapsedMs;
  }),
  'a partition': scenario(cabled, 1, async (cluster, page) => {
    const elapsedMs = await timed(page, () => cluster.cut(3), '#attention', /needs attention.*n3|has no quorum/);
    await page.shows('#links', /n3 is unreachable from n1, n2/);
    await page.shows('#attention', /needs attention.*n[12] is the leader.*n3 is out of reach/);
    cluster.cut(0);
    return elapsedMs;
  }),
  'a partition that cuts off the node of the page': scenario(cabled, 1, async (cluster, page) => {
    const elapsedMs = await timed(page, () => cluster.cut(1), '#attention', /needs attention|has no quorum/);
    await page.shows('#source', /seen from n[23]/);
    await page.shows('#attention', /needs attention.*n1 is out of reach/);
    cluster.cut(0);
    return elapsedMs;
  }),
  'a rolling restart': scenario(launched, 1, async (cluster, page) => {
    const elapsedMs = await timed(page, () => cluster.run('rolling-restart'), '#attention', /is draining|is starting|out of reach|restarted/);
    await page.shows('#attention', /n\d, n\d, n\d were restarted/);
    return elapsedMs;
  }),
  'the end of the node of the page': scenario(launched, 1, async (cluster, page) => {
    await cluster.run('hash');  // all have come far enough to go on without it
    const elapsedMs = await timed(page, () => cluster.run('drain', 'n1'), '#source', /seen from n[23]/);
    await page.shows('#attention', /n1 is out of reach/);
    await page.shows('#node-n1', new RegExp(`127.0.0.1:${cluster.base + 1}down for \\d`));
    await page.shows('#node-n2', /127.0.0.1:\d+ · v\d.*disk: .*iB free/);
    await cluster.run('restart', 'n1');
    return elapsedMs;
  }),
  'a frozen node of the page': scenario(launched, 1, async (cluster, page) => {
    const elapsedMs = await timed(page, () => cluster.run('pause', 'n1'), '#source', /seen from n[23]/);
    await cluster.run('kill', 'n1');
    return elapsedMs;
  }),
};
