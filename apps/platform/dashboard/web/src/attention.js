// SPDX-License-Identifier: BSD-3-Clause
// The top of the page: the verdict, and what needs attention.
import {h} from './dom.js';
import {nameOf} from './model.js';
import {sign} from './parts.js';
import {byName, counted, listed, reasonOf, span, timeOfDay} from './words.js';

const linesMax = 6, stormActors = 12, recentMs = 30000;

/** @param {Ends} ends @returns {Attention} */
function ofActor({place, count, latest, back}) {
  const reason = reasonOf(latest[0]), name = nameOf(place);
  if (count >= 3)
    return {level: 'problem', actor: place, text: `${name} keeps crashing, ${count} times so far: ${reason}`,
            advice: 'Its supervisor may give up. Mend the cause, or take away the message that brings it about.'};
  return {level: 'note', actor: place, text: `${name} has crashed: ${reason}`,
          advice: back ? `Its supervisor had it back after ${span(back.t_restart_ms ?? 0)}. Nothing is to be done.` : 'Its supervisor decides whether it starts again.'};
}

/** The command works only if something starts the node again. @param {string} node @param {Look} look */
const restartOf = (node, look) => look.has_commands && look.is_supervised ? `\`bulwark restart ${node}\`` : `restart ${node} on its machine`;

/** The problems first. @param {import('./model.js').Model} model @param {Look} look @returns {Attention[]} */
export function attentionOf(model, look) {
  const since = model.lookedAt - recentMs, all = [...look.attention];
  const renewed = [...model.renewed].filter(([, at]) => at > since).map(([id]) => id);
  if (renewed.length > 0)
    all.push({level: 'note', text: `${listed(renewed)} ${renewed.length > 1 ? 'were' : 'was'} restarted`, advice: 'If nobody has asked for that, the log on its machine tells why.'});
  for (const one of model.lasting.values()) {
    if (one.kind === 'parked' || one.kind === 'given_up')
      all.push({level: 'problem', actor: one, text: `${nameOf(one)} has crashed too often, and ${one.kind === 'parked' ? 'rests' : 'stays down'}`,
                advice: `Mend the cause${one.kind === 'parked' ? '; it is tried again by itself' : `, then ${restartOf(one.node, look)}`}.`});
    if (one.kind === 'blocked' && one.at < model.lookedAt - 1000)
      all.push({level: 'note', actor: one, text: `${nameOf(one)} blocks its thread`, advice: 'Others go on, but its own messages wait.'});
  }
  const crashed = [...model.ends.values()].filter(one => one.latest[0].at > since).reverse();
  if (crashed.length <= stormActors) all.push(...crashed.map(ofActor));
  else all.push({level: 'problem', text: `Many actors crash, on ${listed([...new Set(crashed.map(one => one.place.node))].sort(byName))}`,
                 advice: 'Look for a cause that they share, such as a database. Their reasons stand under Events.'});
  for (const one of model.jobs.kinds)
    if (one.put_aside > 0)
      all.push({level: 'note', text: `${counted(one.put_aside, 'job')} of the kind ${one.kind} failed on every try`, advice: 'Mend the cause, then retry. The reasons stand under Jobs.'});
  return all.sort((a, b) => Number(a.level === 'note') - Number(b.level === 'note'));
}

/** Advice is the program's own, and has commands between backticks. @param {string} advice @param {Look | null} look */
const withCommands = (advice, look) => advice.split('`').map((part, at) => at % 2 ? h('code', {}, part.replace(/^bulwark /, `${look?.program ?? 'bulwark'} `)) : part);

/** @param {Look} look @param {Attention[]} all @returns {['good' | 'warn' | 'bad', string]} */
export function verdictOf(look, all) {
  if (look.verdict === 'no_quorum') return ['bad', 'The cluster cannot decide'];
  return all[0]?.level === 'problem' ? ['warn', 'Serving, but needs attention'] : ['good', 'All is well'];
}

/** @param {import('./model.js').Model} model @param {Look | null} look @param {boolean} isLost @param {Controls} controls */
export function attentionView(model, look, isLost, controls) {
  const all = look && !isLost ? attentionOf(model, look) : [];
  const [tone, verdict] = isLost ? /** @type {const} */ (['bad', 'No node answers']) : look ? verdictOf(look, all) : /** @type {const} */ (['off', 'Looking…']);
  const facts = isLost ? `${look ? `This is how it was at ${timeOfDay(model.lookedAt)}. ` : ''}The page keeps asking${look?.has_commands ? '; `bulwark ps` tells what runs' : ''}.`
    : look ? `${look.leader ? `${look.leader} leads` : 'Nobody leads'}. ${look.votes} of ${counted(look.voters, 'voter')} answer, and it takes ${look.quorum}.` : '';
  return h('section.attention', {key: 'attention', id: 'attention', class: tone, 'aria-label': 'Verdict'},
    h('div.verdict', {role: 'status'}, sign(tone), h('h2', {}, verdict), h('p', {}, withCommands(facts, look))),
    all.length > 0 && h('ul', {}, all.slice(0, linesMax).map(one => h('li', {key: one.actor ? nameOf(one.actor) + one.level : one.text},
      sign(one.level === 'problem' ? (tone === 'bad' ? 'bad' : 'warn') : 'off'),
      h('p', {}, h('strong', {}, one.text.slice(0, 300).replace(/[^.!?]$/, '$&.')), ' ', h('span', {}, withCommands(one.advice, look))),
      one.actor && h('button', {'aria-label': `Show ${nameOf(one.actor)}`, onclick: () => one.actor && controls.show(one.actor)}, 'Show'))),
    all.length > linesMax && h('li.more', {}, `and ${all.length - linesMax} more`)));
}
