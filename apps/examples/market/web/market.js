// SPDX-License-Identifier: BSD-3-Clause
import {call, logIn, randomId, subscribe} from './api.js';

/** @typedef {{title: string, state: string, closes_at: string, leader: string | null, cents: number, bids: number}} Auction */

/** @param {string} id @returns {HTMLElement} */
const element = id => /** @type {HTMLElement} */ (document.getElementById(id));
/** @param {Error} problem @returns {void} */
const report = problem => element('problem').replaceChildren(problem.message);

let watchedPath = '';
let unsubscribe = () => {};

/** @param {string} id @param {(fields: FormData) => Promise<unknown>} action @returns {void} */
function onSubmit(id, action) {
  element(id).onsubmit = event => {
    event.preventDefault();
    element('problem').textContent = '';
    action(new FormData(/** @type {HTMLFormElement} */ (event.target))).catch(report);
  };
}

/** @param {string} textContent @param {string} className @returns {void} */
function addToFeed(textContent, className = '') {
  element('feed').prepend(Object.assign(document.createElement('li'), {textContent, className}));
  element('feed').children[2000]?.remove();
}

/** @param {string} key @returns {void} */
function watch(key) {
  const path = `/auctions/${encodeURIComponent(key)}`;
  let shownVersion = -1;
  /** A reload and the events can overtake each other, so only a newer state is shown. @param {Auction} auction */
  const show = auction => {
    const isClosed = auction.state === 'closed', version = auction.bids + Number(isClosed);
    if (path !== watchedPath || version < shownVersion) return;
    shownVersion = version;
    element('title').textContent = `${auction.title} (${isClosed ? 'closed' : 'closes'} at ${new Date(auction.closes_at).toLocaleTimeString()})`;
    element('price').textContent = auction.leader === null ? 'No bids' : `${auction.cents} cents by ${auction.leader}`;
    element('auction').hidden = false;
  };
  unsubscribe();
  watchedPath = path;
  element('feed').replaceChildren();
  unsubscribe = subscribe(`${path}/events`, {
    auction(auction) {
      if (auction.state === 'open') addToFeed(`Bid ${auction.bids}: ${auction.cents} cents by ${auction.leader}`);
      show(auction);
    },
    missed() {
      addToFeed('Earlier bids may be missing here, so the price was loaded again.', 'notice');
      call('GET', path).then(show, report);
    },
  }, node => element('connection').replaceChildren(node ? `Live from ${node}` : 'Reconnecting…'));
}

/** @returns {Promise<void>} */
async function listAuctions() {
  /** @type {{entries: {key: string, state: Auction}[]}} */
  const page = await call('GET', '/auctions');
  element('list').replaceChildren(...page.entries.map(({key, state}) => {
    const item = document.createElement('li');
    item.append(Object.assign(document.createElement('button'), {textContent: state.title, onclick: () => watch(key)}));
    return item;
  }));
}

onSubmit('login', async fields => {
  await logIn(String(fields.get('user')));
  element('login').hidden = true;
  element('auctions').hidden = false;
  await listAuctions();
});
onSubmit('sell', async fields => {
  const key = randomId();
  await call('PUT', `/auctions/${key}`, {title: fields.get('title')});
  watch(key);
  await listAuctions();
});
onSubmit('bid', fields => call('POST', `${watchedPath}/bids`, {cents: Number(fields.get('cents'))}));
element('refresh').onclick = () => listAuctions().catch(report);
