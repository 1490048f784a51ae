// SPDX-License-Identifier: BSD-3-Clause
// Counts of jobs, and the first of those that were put aside. To find these a node goes through all jobs, a piece with each look: so
// that is done only when there are some, and again only when the counts have changed.

const listedMax = 20;

export class JobList {
  /** @type {JobKind[]} */ kinds = [];
  /** @type {Job[]} */ putAside = [];
  /** @type {{after: string, found: Job[]} | null} */ search = null;
  #searchedAt = '';

  /** @param {Look} look */
  take(look) {
    this.kinds = look.job_counts?.kinds ?? this.kinds;
    const wanted = Math.min(listedMax, this.kinds.reduce((sum, one) => sum + one.put_aside, 0));
    const counts = this.kinds.map(one => [one.put_aside, one.retries]).join(), piece = look.jobs_put_aside;
    if (this.search && piece?.jobs) this.search = {after: piece.next ?? '', found: [...this.search.found, ...piece.jobs]};
    if (wanted === 0 || (this.search && piece?.jobs && (!piece.next || this.search.found.length >= wanted))) {
      this.putAside = this.search?.found.slice(0, wanted) ?? [];
      this.search = null;
    }
    if (this.search || counts === this.#searchedAt) return;
    this.#searchedAt = counts;
    if (wanted > 0) this.search = {after: '', found: []};
  }
}
