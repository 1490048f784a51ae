// SPDX-License-Identifier: BSD-3-Clause
// Polls one node, and fails over to the other nodes when it stops responding.

/** If a node has not responded after the hedge delay, its request stays open and the next node is asked as well. */
const hedgeDelayMs = 340, responseTimeoutMs = 8000;
/** The timeouts of the node are shorter than this. */
const queryTimeoutMs = 15000;

export const pause = (/** @type {number} */ ms) => new Promise(resolve => setTimeout(resolve, ms));

export class Feed {
  origin = location.origin;
  /** Maps node IDs to their origins. @type {Map<string, string>} */ #origins = new Map();
  /** @type {string | null} */ #cluster = null;
  /** @type {string | null} */ #preferredOrigin = null;
  #rotation = 0;
  /** Queries go to the node of the latest report, which has said whether it accepts tokens. */
  #reportingOrigin = location.origin;

  /** Returns null if no node answers. @param {ReportQuery} query @returns {Promise<ClusterReport | null>} */
  async poll(query) {
    const others = [...new Set([location.origin, ...this.#origins.values()])].filter(origin => origin !== this.origin);
    const start = this.#rotation++ % (others.length || 1), fallbacks = [...others.slice(start), ...others.slice(0, start)];
    const found = await this.#firstResponse([this.origin, ...fallbacks.slice(0, 4)], query);
    if (!found) return null;
    this.#reportingOrigin = found.origin;
    this.origin = this.#preferredOrigin ?? found.origin;
    this.#preferredOrigin = null;
    if (found.report.verdict === 'no_quorum' && fallbacks.length > 0) this.#compare(fallbacks[0], query, found.report.votes);
    this.#cluster = found.report.cluster;
    this.#origins = new Map(found.report.nodes.map(node => [node.id, node.door ?? this.#origins.get(node.id) ?? location.origin]));
    return found.report;
  }

  /** @param {QueryRequest} request @param {string} token It may be empty. @param {AbortSignal} signal @returns {Promise<QueryResult<unknown>>} */
  async query(request, token, signal) {
    try {
      const response = await fetch(`${this.#reportingOrigin}/query`, {
        method: 'POST', body: JSON.stringify(request), headers: token ? {Authorization: `Bearer ${token}`} : {},
        signal: AbortSignal.any([signal, AbortSignal.timeout(queryTimeoutMs)])});
      const data = await response.json();
      return response.ok ? {data} : {error: data.error};
    } catch {
      return {error: 'the node has not answered, or runs an older release'};
    }
  }

  /** Sends an action without retrying it. Returns the error, or '' on success. @param {Action} action @param {string} token */
  async change(action, token) {
    try {
      const response = await fetch(`${this.origin}/change`, {method: 'POST', body: JSON.stringify(action), headers: {Authorization: `Bearer ${token}`}});
      return /** @type {ActionResult} */ (await response.json()).error ?? '';
    } catch {
      return 'the node has not answered; the action may or may not have been carried out';
    }
  }

  /**
   * Checks in the background whether another node reaches more voters, because a partitioned node knows little about the cluster.
   * @param {string} origin @param {ReportQuery} query @param {number} votes
   */
  async #compare(origin, query, votes) {
    const other = await this.#firstResponse([origin], query, 2500);
    if (other && other.report.votes > votes) this.#preferredOrigin = origin;
  }

  /** @param {string[]} origins @param {ReportQuery} query */
  async #firstResponse(origins, query, timeoutMs = responseTimeoutMs) {
    const controller = new AbortController(), timer = setTimeout(() => controller.abort(), timeoutMs);
    let nextStart = Promise.resolve();
    const attempts = origins.map(origin => {
      const start = nextStart, response = start.then(() => this.#fetchReport(origin, query, controller.signal));
      nextStart = start.then(() => Promise.race([pause(hedgeDelayMs), response.then(() => pause(hedgeDelayMs), () => {})]));
      return response;
    });
    try {
      return await Promise.any(attempts);
    } catch {
      return null;
    } finally {
      clearTimeout(timer);
      controller.abort();
    }
  }

  /** @param {string} origin @param {ReportQuery} query @param {AbortSignal} signal */
  async #fetchReport(origin, query, signal) {
    const response = await fetch(`${origin}/look`, {method: 'POST', body: JSON.stringify(query), signal});
    const report = /** @type {ClusterReport} */ (await response.json());
    if (!response.ok || report.cluster !== (this.#cluster ?? report.cluster)) throw new Error('the response is not from a node of this cluster');
    return {origin, report};
  }
}
