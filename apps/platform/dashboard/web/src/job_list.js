// SPDX-License-Identifier: BSD-3-Clause
// Tracks the job counts and the first dead-lettered jobs. To find those, a node scans all jobs, one page per poll. The scan therefore runs
// only if there are dead-lettered jobs, and is repeated only when the counts change.

const listedMax = 20;

export class JobList {
  /** @type {JobKind[]} */ kinds = [];
  /** @type {Job[]} */ deadLettered = [];
  /** @type {{after: string, found: Job[]} | null} */ search = null;
  #searchedCounts = '';

  /** @param {ClusterReport} report */
  update(report) {
    this.kinds = report.job_counts?.kinds ?? this.kinds;
    const wanted = Math.min(listedMax, this.kinds.reduce((sum, kind) => sum + kind.put_aside, 0));
    const counts = this.kinds.map(kind => [kind.put_aside, kind.retries]).join(), page = report.jobs_put_aside;
    if (this.search && page?.jobs) this.search = {after: page.next ?? '', found: [...this.search.found, ...page.jobs]};
    if (wanted === 0 || (this.search && page?.jobs && (!page.next || this.search.found.length >= wanted))) {
      this.deadLettered = this.search?.found.slice(0, wanted) ?? [];
      this.search = null;
    }
    if (this.search || counts === this.#searchedCounts) return;
    this.#searchedCounts = counts;
    if (wanted > 0) this.search = {after: '', found: []};
  }
}
