// SPDX-License-Identifier: BSD-3-Clause
// Shows the cluster's health and the issues that need attention, at the top of the dashboard.
import {h} from './dom.js';
import {nameOf} from './model.js';
import {statusIcon} from './widgets.js';
import {byName, counted, listed, reasonOf, duration, timeOfDay} from './format.js';

const linesMax = 6, stormActors = 12, recentMs = 30000;

/** @param {ExitHistory} exits @returns {Attention} */
function crashNotice({address, count, latest, restart}) {
  const reason = reasonOf(latest[0]), name = nameOf(address);
  if (count >= 3)
    return {level: 'problem', actor: address, text: `${name} keeps crashing, ${count} times so far: ${reason}`,
            advice: 'Its supervisor may give up. Fix the cause, or remove the message that triggers the crash.'};
  return {level: 'note', actor: address, text: `${name} has crashed: ${reason}`,
          advice: restart ? `Its supervisor restarted it in ${duration(restart.t_restart_ms ?? 0)}. No action is needed.` : 'Its supervisor decides whether to restart it.'};
}

/** The command works only if the node runs under a process supervisor. @param {string} node @param {ClusterReport} report */
const restartAdvice = (node, report) => report.has_commands && report.is_supervised ? `\`bulwark restart ${node}${report.command_suffix ?? ''}\`` : `restart ${node} on its machine`;

/** Lists the problems, followed by the notes. @param {import('./model.js').Model} model @param {ClusterReport} report @returns {Attention[]} */
export function attentionOf(model, report) {
  const since = model.updatedAt - recentMs, notices = [...report.attention];
  const restarted = [...model.nodeRestarts].filter(([, time]) => time > since).map(([id]) => id);
  if (restarted.length > 0)
    notices.push({level: 'note', text: `${listed(restarted)} ${restarted.length > 1 ? 'were' : 'was'} restarted`, advice: 'If the restart was not planned, check the node log for the cause.'});
  for (const event of model.conditions.values()) {
    if (event.kind === 'parked' || event.kind === 'given_up')
      notices.push({level: 'problem', actor: event, text: `${nameOf(event)} has crashed too often, and ${event.kind === 'parked' ? 'is parked' : 'stays down'}`,
                    advice: `Fix the cause${event.kind === 'parked' ? '; the actor will be restarted automatically' : `, then ${restartAdvice(event.node, report)}`}.`});
    if (event.kind === 'blocked' && event.at < model.updatedAt - 1000)
      notices.push({level: 'note', actor: event, text: `${nameOf(event)} blocks its thread`, advice: 'Other actors keep running, but messages to this actor are delayed.'});
  }
  const crashed = [...model.exits.values()].filter(history => history.latest[0].at > since).reverse();
  if (crashed.length <= stormActors) notices.push(...crashed.map(crashNotice));
  else notices.push({level: 'problem', text: `Many actors are crashing on ${listed([...new Set(crashed.map(history => history.address.node))].sort(byName))}`,
                     advice: 'Look for a common cause, such as a database outage. The exit reasons are listed under Events.'});
  for (const counts of model.jobKinds)
    if (counts.put_aside > 0)
      notices.push({level: 'note', jobKind: counts.kind, text: `${counted(counts.put_aside, 'job')} of the kind ${counts.kind} failed on every attempt`, advice: 'Fix the cause, then retry.'});
  return notices.sort((a, b) => Number(a.level === 'note') - Number(b.level === 'note'));
}

/** Opens the subject of a notice. @param {Attention} notice @param {Controls} controls */
function showButton({actor, jobKind}, controls) {
  if (actor) return h('button', {'aria-label': `Show ${nameOf(actor)}`, onclick: () => controls.show(actor)}, 'Show');
  const onclick = () => controls.browse('jobs', {filters: {kind: jobKind, state: 'put_aside'}, cursors: [], selected: ''});
  return jobKind && h('button', {'aria-label': `Show the dead-lettered jobs of the kind ${jobKind}`, onclick}, 'Show');
}

/** Formats the commands between backticks. Use it only for text that the program wrote. @param {string} advice @param {ClusterReport | null} report */
const withCommands = (advice, report) => advice.split('`').map((part, index) => index % 2 ? h('code', {}, part.replace(/^bulwark /, `${report?.program ?? 'bulwark'} `)) : part);

/** @param {ClusterReport | null} report @param {Attention[]} notices @param {boolean} isDisconnected @returns {[Tone, string]} */
function verdictOf(report, notices, isDisconnected) {
  if (isDisconnected) return ['bad', 'No node answers'];
  if (!report) return ['off', 'Loading…'];
  if (report.verdict === 'no_quorum') return ['bad', 'The cluster has no quorum'];
  return notices[0]?.level === 'problem' ? ['warn', 'Serving, but needs attention'] : ['good', 'Healthy'];
}

/** @param {import('./model.js').Model} model @param {ClusterReport | null} report @param {boolean} isDisconnected */
function summaryOf(model, report, isDisconnected) {
  if (isDisconnected) {
    const lastUpdate = report ? `Last updated at ${timeOfDay(model.updatedAt)}. ` : '';
    return `${lastUpdate}The dashboard keeps retrying${report?.has_commands ? `; \`bulwark ps${report.command_suffix ?? ''}\` shows which nodes are running` : ''}.`;
  }
  if (!report) return '';
  return `${report.leader ? `${report.leader} is the leader` : 'There is no leader'}. ${report.votes} of ${counted(report.voters, 'voter')} answer; a quorum is ${report.quorum}.`;
}

/** @param {import('./model.js').Model} model @param {ClusterReport | null} report @param {boolean} isDisconnected @param {Controls} controls */
export function attentionView(model, report, isDisconnected, controls) {
  const notices = report && !isDisconnected ? attentionOf(model, report) : [];
  const [tone, verdict] = verdictOf(report, notices, isDisconnected), summary = summaryOf(model, report, isDisconnected);
  const problemTone = tone === 'bad' ? 'bad' : 'warn';
  return h('section.attention', {key: 'attention', id: 'attention', class: tone, 'aria-label': 'Verdict'},
    h('div.verdict', {role: 'status'}, statusIcon(tone), h('h2', {}, verdict), h('p', {}, withCommands(summary, report))),
    notices.length > 0 && h('ul', {}, notices.slice(0, linesMax).map(notice => h('li', {key: notice.actor ? nameOf(notice.actor) + notice.level : notice.text},
      statusIcon(notice.level === 'problem' ? problemTone : 'off'),
      h('p', {}, h('strong', {}, notice.text.slice(0, 300).replace(/[^.!?]$/, '$&.')), ' ', h('span', {}, withCommands(notice.advice, report))),
      showButton(notice, controls))),
    notices.length > linesMax && h('li.more', {}, `and ${notices.length - linesMax} more`)));
}
