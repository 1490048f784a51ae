// SPDX-License-Identifier: BSD-3-Clause
// Asks one node after the other until one answers, and stays with it.

/** A node that has not answered by then is not given up, but the next one is asked as well. */
const headStartMs = 340, answerLimitMs = 8000;

export const pause = (/** @type {number} */ ms) => new Promise(then => setTimeout(then, ms));

export class Feed {
  door = location.origin;
  /** By node. @type {Map<string, string>} */ #doors = new Map();
  /** @type {string | null} */ #cluster = null;
  /** @type {string | null} */ #better = null;
  #turn = 0;

  /** Null if no node answers. @param {Question} question @returns {Promise<Look | null>} */
  async look(question) {
    const others = [...new Set([location.origin, ...this.#doors.values()])].filter(one => one !== this.door);
    const start = this.#turn++ % (others.length || 1), inTurn = [...others.slice(start), ...others.slice(0, start)];
    const found = await this.#firstOf([this.door, ...inTurn.slice(0, 4)], question);
    if (!found) return null;
    this.door = this.#better ?? found.door;
    this.#better = null;
    if (found.look.verdict === 'no_quorum' && inTurn.length > 0) this.#compare(inTurn[0], question, found.look.votes);
    this.#cluster = found.look.cluster;
    this.#doors = new Map(found.look.nodes.map(one => [one.id, one.door ?? this.#doors.get(one.id) ?? location.origin]));
    return found.look;
  }

  /** What went wrong; empty if nothing. It is never sent twice. @param {Order} order @param {string} token */
  async change(order, token) {
    try {
      const answer = await fetch(`${this.door}/change`, {method: 'POST', body: JSON.stringify(order), headers: {Authorization: `Bearer ${token}`}});
      return /** @type {Refusal} */ (await answer.json()).error ?? '';
    } catch {
      return 'the node has not answered; that may have been done or not';
    }
  }

  /** A node that is cut off knows little of the others. Nobody waits for this. @param {string} door @param {Question} question @param {number} votes */
  async #compare(door, question, votes) {
    const other = await this.#firstOf([door], question, 2500);
    if (other && other.look.votes > votes) this.#better = door;
  }

  /** @param {string[]} doors @param {Question} question */
  async #firstOf(doors, question, limitMs = answerLimitMs) {
    const end = new AbortController(), timer = setTimeout(() => end.abort(), limitMs);
    let turn = Promise.resolve();
    const tries = doors.map(door => {
      const mine = turn, asked = mine.then(() => this.#ask(door, question, end.signal));
      turn = mine.then(() => Promise.race([pause(headStartMs), asked.then(() => pause(headStartMs), () => {})]));
      return asked;
    });
    try {
      return await Promise.any(tries);
    } catch {
      return null;
    } finally {
      clearTimeout(timer);
      end.abort();
    }
  }

  /** @param {string} door @param {Question} question @param {AbortSignal} signal */
  async #ask(door, question, signal) {
    const answer = await fetch(`${door}/look`, {method: 'POST', body: JSON.stringify(question), signal});
    const look = /** @type {Look} */ (await answer.json());
    if (!answer.ok || look.cluster !== (this.#cluster ?? look.cluster)) throw new Error('no node of this cluster');
    return {door, look};
  }
}
