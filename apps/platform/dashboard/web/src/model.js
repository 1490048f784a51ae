// SPDX-License-Identifier: BSD-3-Clause
// What the page knows: the latest look, and what the earlier ones have told of the last minutes. Pure, and bounded.
import {JobList} from './job_list.js';

export const lookEveryMs = 400, binMs = 3000, binsKept = 100;
const eventsKept = 200, actorsRemembered = 2000, endsByActor = 5;

/** The events by which an incarnation is lost. */
export const endKinds = new Set(['exited', 'start_failed', 'hung', 'abandoned']);
export const routineKinds = new Set(['started', 'ready', 'stopped']);

export const nameOf = (/** @type {Place} */ place) => `${place.node}/${place.path}`;

export class Model {
  /** @type {Look | null} */ look = null;
  lookedAt = 0;
  /** @type {Record<string, Seen>} */ seen = {};
  /** The oldest first. @type {Happening[]} */ events = [];
  /** @type {Happening[]} */ routine = [];
  skipped = 0;
  /** @type {Map<number, Bin>} */ bins = new Map();
  /** By nameOf; that which ended last comes last. @type {Map<string, Ends>} */ ends = new Map();
  /** By nameOf: the event since which an actor rests, stays down or blocks. @type {Map<string, Happening>} */ lasting = new Map();
  /** When each node was seen to have a new process. @type {Map<string, number>} */ renewed = new Map();
  /** @type {{node: string, root: Actor, at: number, size: number} | null} */ tree = null;
  /** @type {{place: Place, spec: Spec | null} | null} */ spec = null;
  jobs = new JobList();
  #jobsAskedAt = 0;
  #count = 0;
  /** @type {string | null} */ #lastLeader = null;

  /** A large tree costs its node much, and so is asked for less often. @param {Choice} choice @param {number} now @returns {Question} */
  question(choice, now) {
    const tree = this.tree?.node === choice.node ? this.tree : null;
    const hasChanged = this.events.findLast(one => one.node === choice.node)?.at ?? 0;
    const rest = !tree ? 0 : Math.max(tree.size * 2, hasChanged > tree.at - 1000 ? 0 : 900);
    const jobs = now - this.#jobsAskedAt > 900 && !!this.look?.names.some(one => one.name.split('/')[0] === 'job-desk');
    if (jobs) this.#jobsAskedAt = now;
    const needsSpec = !!choice.actor && (!this.spec?.spec || nameOf(this.spec.place) !== nameOf({node: choice.node, path: choice.actor}));
    return {seen: structuredClone(this.seen), node: choice.node, tree: now - (tree?.at ?? 0) >= rest, routers: true,
            actor: needsSpec && choice.actor || undefined, jobs, jobs_after: this.jobs.search?.after};
  }

  /** @param {Question} question @param {Look} look @param {number} now */
  take(question, look, now) {
    const leader = this.#lastLeader;
    const news = look.nodes.flatMap(node => this.#takeNode(question, node, now));
    if (look.leader && leader && look.leader !== leader) news.push({kind: 'leads', path: '', ago_ms: 0, node: look.leader, at: now, number: 0});
    this.#lastLeader = look.leader ?? leader;
    for (const one of news.sort((a, b) => a.at - b.at)) this.#note(one);
    this.jobs.take(look);
    this.look = look;
    this.lookedAt = now;
    this.#forget(now);
  }

  /** @param {Question} question @param {NodeLook} node @param {number} now @returns {Happening[]} */
  #takeNode(question, node, now) {
    if (!node.life || !node.events) return [];
    const before = this.seen[node.id], isSame = before?.life === node.life;
    const seen = this.seen[node.id] = {life: node.life, events: node.events.last, samples: isSame ? before.samples : 0};
    for (const one of node.samples ?? []) {
      const bin = this.#binAt(now - one.ago_ms), its = bin.traffic.get(node.id) ?? {commands: 0, ms: 0};
      bin.traffic.set(node.id, {commands: its.commands + one.commands, ms: its.ms + one.ms});
      one.waits.forEach((count, at) => bin.waits[at] = (bin.waits[at] ?? 0) + count);
      seen.samples = one.number;
    }
    if (node.tree?.tree) this.tree = {node: node.id, root: node.tree.tree, at: now, size: sizeOf(node.tree.tree)};
    if (question.actor && node.id === question.node) this.spec = {place: {node: node.id, path: question.actor}, spec: node.spec ?? null};
    if (isSame) this.skipped += node.events.skipped;
    else for (const [name, one] of this.lasting) if (one.node === node.id) this.lasting.delete(name);
    const list = [...node.events.list];
    if (before ? !isSame : node.is_restart) {
      this.renewed.set(node.id, before ? now : now - 1000 * (node.uptime_s ?? 0));
      list.push({kind: 'renewed', path: '', ago_ms: 1000 * (node.uptime_s ?? 0)});
    }
    return list.map(one => ({...one, node: node.id, at: now - one.ago_ms, number: 0}));
  }

  /** @param {Happening} event */
  #note(event) {
    event.number = ++this.#count;
    (routineKinds.has(event.kind) ? this.routine : this.events).push(event);
    const place = {node: event.node, path: event.path}, name = nameOf(place), known = this.ends.get(name);
    if (event.kind === 'restarted' || event.kind === 'renewed') ++this.#binAt(event.at).restarts;
    if (['parked', 'given_up', 'blocked'].includes(event.kind)) this.lasting.set(name, event);
    else this.lasting.delete(name);
    if (event.kind === 'restarted' && known) known.back = event;
    if (!endKinds.has(event.kind)) return;
    const goesOn = known && event.at - known.latest[0].at < 60000;
    this.ends.delete(name);
    this.ends.set(name, {place, count: goesOn ? known.count + 1 : 1, latest: [event, ...known?.latest ?? []].slice(0, endsByActor)});
  }

  /** @param {number} at */
  #binAt(at) {
    const number = Math.floor(at / binMs), bin = this.bins.get(number) ?? {traffic: new Map(), waits: [], restarts: 0};
    this.bins.set(number, bin);
    return bin;
  }

  /** @param {number} now */
  #forget(now) {
    for (const list of [this.events, this.routine]) list.splice(0, Math.max(0, list.length - eventsKept));
    for (const number of this.bins.keys()) if (number < now / binMs - binsKept - 1) this.bins.delete(number);
    for (const byActor of [this.ends, this.lasting])
      for (const name of byActor.keys()) {
        if (byActor.size <= actorsRemembered) break;
        byActor.delete(name);
      }
  }
}

/** @param {Actor} actor @returns {number} */
const sizeOf = actor => (actor.children ?? []).reduce((sum, one) => sum + sizeOf(one), 1);

/**
 * In milliseconds, as if those of each bucket were spread evenly. Null if nothing has waited.
 * @param {number[]} counts @param {number[]} bounds in seconds @param {number} share
 */
export function quantile(counts, bounds, share) {
  let rank = share * counts.reduce((sum, one) => sum + one, 0);
  for (const [at, count] of counts.entries()) {
    if (count > 0 && rank <= count) {
      const low = bounds[at - 1] ?? 0;
      return 1000 * (low + ((bounds[at] ?? low) - low) * rank / count);
    }
    rank -= count;
  }
  return null;
}
