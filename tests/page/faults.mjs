// SPDX-License-Identifier: BSD-3-Clause
// Faults, how each shows on the page, and how it ends. Each returns the milliseconds from the order until it showed.
import {setTimeout as sleep} from 'node:timers/promises';
import {cabled, launched, openPage} from './rig.mjs';

const isWell = page => page.shows('#attention', /^Healthy.*3 of 3/);

async function timed(page, cause, selector, pattern) {
  await sleep(400 * Math.random());  // at any moment between two looks
  const begin = performance.now(), caused = cause();
  await page.shows(selector, pattern);
  const took = performance.now() - begin;
  await caused;
  return took;
}

/** With the page of that node open, and all well before and after. */
const scene = (start, node, play) => async browser => {
  const cluster = await start();
  let page;
  try {
    page = await openPage(browser, (await cluster.pages())[node - 1]);
    await isWell(page);
    const took = await play(cluster, page);
    await isWell(page);
    if (page.faults.length > 0) throw new Error(page.faults.join('\n'));
    return took;
  } finally {
    await page?.close();
    await cluster.end();
  }
};

export const faults = {
  'a killed node': scene(launched, 2, async (cluster, page) => {
    const took = await timed(page, () => cluster.run('kill', 'n1'), '#attention', /n1 (is out of reach|is starting|was restarted)/);
    await page.shows('#events', /n1 runs in a new process/);
    return took;
  }),
  'a crashed actor': scene(launched, 1, async (cluster, page) => {
    const took = await timed(page, () => cluster.run('kill', 'n2/session1'), '#attention', /n2\/clients\/sessions\/session1 has crashed/);
    await page.getByRole('button', {name: 'Show n2/clients/sessions/session1'}).click();
    await page.shows('[data-path="clients/sessions/session1"]', /back in|1 restart/);
    await page.shows('#actor', /up for.*Restarts1Mailbox.*permanent.*Recent exits.*kill/);
    await page.shows('#restarts', /1 in five minutes/);
    return took;
  }),
  'a partition': scene(cabled, 1, async (cluster, page) => {
    const took = await timed(page, () => cluster.cut(3), '#attention', /needs attention.*n3|has no quorum/);
    await page.shows('#links', /n3 is unreachable from n1, n2/);
    await page.shows('#attention', /needs attention.*n[12] is the leader.*n3 is out of reach/);
    cluster.cut(0);
    return took;
  }),
  'a partition that cuts off the node of the page': scene(cabled, 1, async (cluster, page) => {
    const took = await timed(page, () => cluster.cut(1), '#attention', /needs attention|has no quorum/);
    await page.shows('#source', /seen from n[23]/);
    await page.shows('#attention', /needs attention.*n1 is out of reach/);
    cluster.cut(0);
    return took;
  }),
  'a rolling restart': scene(launched, 1, async (cluster, page) => {
    const took = await timed(page, () => cluster.run('rolling-restart'), '#attention', /is draining|is starting|out of reach|restarted/);
    await page.shows('#attention', /n\d, n\d, n\d were restarted/);
    return took;
  }),
  'the end of the node of the page': scene(launched, 1, async (cluster, page) => {
    await cluster.run('hash');  // all have come far enough to go on without it
    const took = await timed(page, () => cluster.run('drain', 'n1'), '#source', /seen from n[23]/);
    await page.shows('#attention', /n1 is out of reach/);
    await cluster.run('restart', 'n1');
    return took;
  }),
  'a frozen node of the page': scene(launched, 1, async (cluster, page) => {
    const took = await timed(page, () => cluster.run('pause', 'n1'), '#source', /seen from n[23]/);
    await cluster.run('kill', 'n1');
    return took;
  }),
};
