// SPDX-License-Identifier: BSD-3-Clause
// Turns the request totals of the nodes into figures for the whole cluster.

const windowMs = 60000;

/** @typedef {{at: number, totals: Map<string, RequestTotals>}} Snapshot */

export const requestCount = (/** @type {RequestCounts} */ requests) => requests.ok + requests.refused + requests.failed;

/** @type {RequestCounts} */
const noRequests = {ok: 0, refused: 0, failed: 0, counts: []};

/** Returns `left + sign * right`. @param {RequestCounts} left @param {RequestCounts} right @returns {RequestCounts} */
const combine = (left, right, sign = 1) => ({
  ok: left.ok + sign * right.ok,
  refused: left.refused + sign * right.refused,
  failed: left.failed + sign * right.failed,
  counts: left.counts.map((count, bucket) => count + sign * (right.counts[bucket] ?? 0)),
});

/** Totals decrease only when their node restarts. @param {Snapshot} earlier @param {Snapshot} later */
function hasRestarted(earlier, later) {
  return [...earlier.totals].some(([key, totals]) => {
    const {ok, refused, failed, counts} = combine(later.totals.get(key) ?? noRequests, totals, -1);
    return Math.min(ok, refused, failed, ...counts) < 0;
  });
}

export class RequestRates {
  /** Maps nodes to their snapshots of the last minute, oldest first. @type {Map<string, Snapshot[]>} */ #histories = new Map();

  /** @param {QueryResponses['requests']} response @param {number} now */
  update(response, now) {
    const previous = this.#histories;
    this.#histories = new Map();
    for (const [node, fields] of Object.entries(response.nodes)) {
      if (!fields?.requests) continue;
      const snapshot = {at: now, totals: new Map(fields.requests.map(totals => [`${totals.kind} ${totals.name}`, totals]))};
      const history = previous.get(node)?.filter(({at}) => at >= now - windowMs) ?? [], latest = history.at(-1);
      this.#histories.set(node, latest && hasRestarted(latest, snapshot) ? [snapshot] : [...history, snapshot]);
    }
  }

  /** Returns the summaries of the names that have had requests. @param {RequestTotals['kind']} kind */
  summaries(kind) {
    /** @type {Map<string, RequestSummary>} */
    const summaries = new Map();
    for (const history of this.#histories.values()) {
      const oldest = history[0], newest = history[history.length - 1];
      for (const [key, totals] of newest.totals) {
        if (totals.kind !== kind || requestCount(totals) === 0) continue;
        const summary = summaries.get(totals.name) ?? {name: totals.name, bounds: totals.bounds, total: noRequests, recent: noRequests, perSecond: null};
        const recent = combine(totals, oldest.totals.get(key) ?? noRequests, -1);
        summary.total = combine(totals, summary.total);
        summary.recent = combine(recent, summary.recent);
        if (newest.at > oldest.at) summary.perSecond = (summary.perSecond ?? 0) + 1000 * requestCount(recent) / (newest.at - oldest.at);
        summaries.set(totals.name, summary);
      }
    }
    return summaries;
  }
}
