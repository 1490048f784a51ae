// SPDX-License-Identifier: BSD-3-Clause
// Keeps the results of the queries that the open views use. A query is polled only as long as each redraw asks for it.

const refreshMinMs = 2000, refreshMaxMs = 20000;

/** @typedef {{request: QueryRequest, result: QueryResult<any>, isUsed: boolean, dueAt: number, pending: AbortController | null}} Entry */

export class Queries {
  /** @type {Map<string, Entry>} */ #entries = new Map();
  #send;
  #onResult;

  /**
   * @param {(request: QueryRequest, signal: AbortSignal) => Promise<QueryResult<any>>} send
   * @param {(request: QueryRequest, result: QueryResult<any>) => void} onResult
   */
  constructor(send, onResult) {
    this.#send = send;
    this.#onResult = onResult;
  }

  /**
   * Returns the latest result.
   * @template {keyof QueryResponses} Name
   * @param {Name} name @param {QueryRequest} parameters @returns {QueryResult<QueryResponses[Name]>}
   */
  use(name, parameters = {}) {
    const request = {query: name, ...parameters}, key = JSON.stringify(request);
    const entry = this.#entries.get(key) ?? {request, result: {}, isUsed: true, dueAt: 0, pending: null};
    this.#entries.set(key, entry);
    entry.isUsed = true;
    return entry.result;
  }

  /** Call this after each redraw. A paused dashboard still loads what the user opens. @param {boolean} isPaused */
  refresh(isPaused) {
    for (const [key, entry] of this.#entries) {
      const isDue = isPaused ? entry.dueAt === 0 : entry.dueAt <= Date.now();
      if (!entry.isUsed) {
        entry.pending?.abort();
        this.#entries.delete(key);
      } else if (isDue && !entry.pending) {
        this.#load(entry);
      }
      entry.isUsed = false;
    }
  }

  /** Makes the next refresh send all queries again. */
  invalidate() {
    for (const entry of this.#entries.values()) {
      entry.pending?.abort();
      entry.pending = null;
      entry.dueAt = 0;
    }
  }

  /** @param {Entry} entry */
  async #load(entry) {
    entry.pending = new AbortController();
    const signal = entry.pending.signal, startedAt = Date.now();
    let result = await this.#send(entry.request, signal);
    // A node scans a limited number of jobs per request, so a page can be empty although later jobs match.
    while (result.data?.rows?.length === 0 && result.data.next) result = await this.#send({...entry.request, after: result.data.next}, signal);
    if (signal.aborted) return;
    // Slow queries are repeated less often.
    const backoffMs = result.error ? 0 : Math.min(refreshMaxMs, 5 * (Date.now() - startedAt));
    Object.assign(entry, {result, pending: null, dueAt: Date.now() + Math.max(refreshMinMs, backoffMs)});
    this.#onResult(entry.request, result);
  }
}
