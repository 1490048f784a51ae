// SPDX-License-Identifier: BSD-3-Clause
// Holds the latest cluster report and the history of the last few minutes. The model does no I/O, and its memory is bounded.
import {RequestRates} from './request_rates.js';
import {tabsOf} from './service_names.js';

export const pollIntervalMs = 400, binMs = 3000, binsKept = 100;
const eventsKept = 200, actorsRemembered = 2000, exitsPerActor = 5;

/** These events mean that an incarnation of an actor was lost. */
export const exitKinds = new Set(['exited', 'start_failed', 'hung', 'abandoned']);
export const routineKinds = new Set(['started', 'ready', 'stopped']);

export const nameOf = (/** @type {ActorAddress} */ address) => `${address.node}/${address.path}`;

export class Model {
  /** @type {ClusterReport | null} */ report = null;
  updatedAt = 0;
  /** @type {Record<string, Cursor>} */ seen = {};
  /** The oldest event comes first. @type {TimedEvent[]} */ events = [];
  /** @type {TimedEvent[]} */ routine = [];
  skipped = 0;
  /** @type {Map<number, Bin>} */ bins = new Map();
  /** Maps actor names to their exits, ordered by the latest exit. @type {Map<string, ExitHistory>} */ exits = new Map();
  /** Maps parked, given-up and blocked actors to the event that began that state. @type {Map<string, TimedEvent>} */ conditions = new Map();
  /** Maps nodes to the time of their last restart. @type {Map<string, number>} */ nodeRestarts = new Map();
  /** @type {{node: string, root: Actor, at: number, size: number} | null} */ tree = null;
  /** @type {{address: ActorAddress, spec: Spec | null} | null} */ spec = null;
  /** @type {JobKind[]} */ jobKinds = [];
  /** A tab stays when its part is briefly unregistered, as in a restart. @type {Set<Tab>} */ tabs = new Set();
  requests = new RequestRates();
  #jobsAskedAt = 0;
  #eventCount = 0;
  /** @type {string | null} */ #lastLeader = null;

  /** Large trees are expensive for a node, so they are requested less often. @param {ViewState} view @param {number} now @returns {ReportQuery} */
  query(view, now) {
    const tree = this.tree?.node === view.node ? this.tree : null;
    const changedAt = this.events.findLast(event => event.node === view.node)?.at ?? 0;
    let treeIntervalMs = 0;
    if (tree) treeIntervalMs = Math.max(tree.size * 2, changedAt > tree.at - 1000 ? 0 : 900);
    const jobs = now - this.#jobsAskedAt > 900 && !!this.report?.names.some(entry => entry.name.split('/')[0] === 'job-desk');
    if (jobs) this.#jobsAskedAt = now;
    const needsSpec = !!view.actor && (!this.spec?.spec || nameOf(this.spec.address) !== nameOf({node: view.node, path: view.actor}));
    return {seen: structuredClone(this.seen), node: view.node, tree: now - (tree?.at ?? 0) >= treeIntervalMs, routers: true,
            actor: needsSpec && view.actor || undefined, jobs};
  }

  /** @param {ReportQuery} query @param {ClusterReport} report @param {number} now */
  update(query, report, now) {
    const leader = this.#lastLeader;
    const newEvents = report.nodes.flatMap(node => this.#updateNode(query, node, now));
    if (report.leader && leader && report.leader !== leader) newEvents.push({kind: 'leads', path: '', ago_ms: 0, node: report.leader, at: now, number: 0});
    this.#lastLeader = report.leader ?? leader;
    for (const event of newEvents.sort((a, b) => a.at - b.at)) this.#record(event);
    this.jobKinds = report.job_counts?.kinds ?? this.jobKinds;
    for (const tab of tabsOf(report, this.tree?.root)) this.tabs.add(tab);
    this.report = report;
    this.updatedAt = now;
    this.#prune(now);
  }

  /** @param {ReportQuery} query @param {NodeReport} node @param {number} now @returns {TimedEvent[]} */
  #updateNode(query, node, now) {
    if (!node.life || !node.events) return [];
    const before = this.seen[node.id], isSameProcess = before?.life === node.life;
    const seen = this.seen[node.id] = {life: node.life, events: node.events.last, samples: isSameProcess ? before.samples : 0};
    for (const sample of node.samples ?? []) {
      const bin = this.#binAt(now - sample.ago_ms), traffic = bin.traffic.get(node.id) ?? {commands: 0, ms: 0};
      bin.traffic.set(node.id, {commands: traffic.commands + sample.commands, ms: traffic.ms + sample.ms});
      sample.waits.forEach((count, bucket) => bin.waits[bucket] = (bin.waits[bucket] ?? 0) + count);
      seen.samples = sample.number;
    }
    if (node.tree?.tree) this.tree = {node: node.id, root: node.tree.tree, at: now, size: sizeOf(node.tree.tree)};
    if (query.actor && node.id === query.node) this.spec = {address: {node: node.id, path: query.actor}, spec: node.spec ?? null};
    if (isSameProcess) this.skipped += node.events.skipped;
    else for (const [name, event] of this.conditions) if (event.node === node.id) this.conditions.delete(name);
    const list = [...node.events.list];
    if (before ? !isSameProcess : node.is_restart) {
      this.nodeRestarts.set(node.id, before ? now : now - 1000 * (node.uptime_s ?? 0));
      list.push({kind: 'renewed', path: '', ago_ms: 1000 * (node.uptime_s ?? 0)});
    }
    return list.map(event => ({...event, node: node.id, at: now - event.ago_ms, number: 0}));
  }

  /** @param {TimedEvent} event */
  #record(event) {
    event.number = ++this.#eventCount;
    (routineKinds.has(event.kind) ? this.routine : this.events).push(event);
    const address = {node: event.node, path: event.path}, name = nameOf(address), known = this.exits.get(name);
    if (event.kind === 'restarted' || event.kind === 'renewed') ++this.#binAt(event.at).restarts;
    if (['parked', 'given_up', 'blocked'].includes(event.kind)) this.conditions.set(name, event);
    else this.conditions.delete(name);
    if (event.kind === 'restarted' && known) known.restart = event;
    if (!exitKinds.has(event.kind)) return;
    const isRepeated = known && event.at - known.latest[0].at < 60000;
    this.exits.delete(name);
    this.exits.set(name, {address, count: isRepeated ? known.count + 1 : 1, latest: [event, ...known?.latest ?? []].slice(0, exitsPerActor)});
  }

  /** @param {number} time */
  #binAt(time) {
    const number = Math.floor(time / binMs), bin = this.bins.get(number) ?? {traffic: new Map(), waits: [], restarts: 0};
    this.bins.set(number, bin);
    return bin;
  }

  /** @param {number} now */
  #prune(now) {
    for (const list of [this.events, this.routine]) list.splice(0, Math.max(0, list.length - eventsKept));
    for (const number of this.bins.keys()) if (number < now / binMs - binsKept - 1) this.bins.delete(number);
    for (const byActor of [this.exits, this.conditions])
      for (const name of byActor.keys()) {
        if (byActor.size <= actorsRemembered) break;
        byActor.delete(name);
      }
  }
}

/** @param {Actor} actor @returns {number} */
const sizeOf = actor => (actor.children ?? []).reduce((sum, child) => sum + sizeOf(child), 1);

/**
 * Returns a quantile of a histogram in milliseconds, interpolated linearly within its bucket, or null if the histogram is empty.
 * @param {number[]} counts @param {number[]} bounds in seconds @param {number} share
 */
export function quantile(counts, bounds, share) {
  let rank = share * counts.reduce((sum, count) => sum + count, 0);
  for (const [bucket, count] of counts.entries()) {
    if (count > 0 && rank <= count) {
      const low = bounds[bucket - 1] ?? 0;
      return 1000 * (low + ((bounds[bucket] ?? low) - low) * rank / count);
    }
    rank -= count;
  }
  return null;
}
