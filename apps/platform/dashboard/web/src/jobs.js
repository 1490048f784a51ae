// SPDX-License-Identifier: BSD-3-Clause
// Lets the user browse jobs by kind and state, read the error of each attempt, and retry or cancel a job.
import {h} from './dom.js';
import {dateAndTime, duration, exact} from './format.js';
import {detailsLink, detailsPane, errorText, excerpt, filterButtons, inputAndResult, listWithDetails, pagedTable, searchForm, stateLabel, stateName,
        whenLoaded} from './tab_widgets.js';
import {changeButton, factList, hint} from './widgets.js';

const states = /** @type {const} */ (['waiting', 'ready', 'running', 'done', 'put_aside']);

/** @param {TabContext} context @param {Job} job */
const jobActions = ({view, controls}, job) => [
  ['waiting', 'put_aside'].includes(job.state) && changeButton(view, controls, 'Retry', {
    action: {do: 'retry_job', job: job.id}, title: `Retry the job ${job.id}?`, confirmLabel: 'Retry it',
    text: 'The job runs again now, with its attempt count reset.'}),
  job.state !== 'done' && changeButton(view, controls, 'Cancel', {
    action: {do: 'cancel_job', job: job.id}, title: `Cancel the job ${job.id}?`, confirmLabel: 'Cancel the job', dismissLabel: 'Keep it',
    text: 'The job is deleted, and the result of a running attempt is discarded.'})];

/** Older releases record only the last error. @param {Job} job */
function failedAttempts(job) {
  if (!job.attempts?.length) return job.problem && [h('h4', {}, 'Last error'), errorText(job.problem)];
  return [h('h4', {}, 'Failed attempts'), h('ol.plain', {}, job.attempts.toReversed().map(({attempt, node, at, problem}) =>
    h('li', {}, h('strong', {}, `Attempt ${attempt}`), node && ` on ${node}`, ' ', h('time', {}, dateAndTime(at)), errorText(problem))))];
}

/** @param {TabContext} context */
function jobDetails(context) {
  const result = context.queries.use('job', {id: context.selected});
  return detailsPane(context, 'Job', result.data && jobActions(context, result.data), whenLoaded(result, job => [
    factList([
      ['Kind', job.kind],
      ['State', [stateLabel(job.state), job.node && ` on ${job.node}`]],
      ['Attempts', exact(job.tries)],
      ['Priority', job.priority],
      ['Due', dateAndTime(job.due_ms)],
      ['Repeats', job.every_ms > 0 && `every ${duration(job.every_ms)}`],
      ['Trace', job.trace && detailsLink(context, 'traces', job.trace)]]),
    failedAttempts(job),
    inputAndResult(context, job)]));
}

/** @param {TabContext} context */
export function jobsView(context) {
  const {model, queries, controls, cursors, filters: {kind = '', state = ''}} = context;
  const selectedKinds = model.jobKinds.filter(counts => !kind || counts.kind === kind);
  const kindChoices = model.jobKinds.map(counts => ({value: counts.kind, label: counts.kind + (counts.paused ? ' (paused)' : '')}));
  const stateChoices = states.map(value => ({value, label: stateName(value), count: selectedKinds.reduce((sum, counts) => sum + counts[value], 0)}));
  const list = pagedTable(context, 'jobs', queries.use('jobs', {kind, state, after: cursors.at(-1) ?? ''}), ['ID', 'Kind', 'State', 'Attempts', 'Last error'],
    job => [detailsLink(context, 'jobs', job.id), job.kind, stateLabel(job.state), exact(job.tries), excerpt(job.problem)]);
  return [
    h('div.toolbar', {},
      filterButtons(context, 'kind', [{value: '', label: 'All kinds'}, ...kindChoices]),
      searchForm('Job ID', id => controls.browse('jobs', {selected: id}))),
    h('div.toolbar', {}, filterButtons(context, 'state', [{value: '', label: 'All states'}, ...stateChoices])),
    listWithDetails([list, state === 'done' && hint('The count includes completed jobs that have expired.')], context.selected && jobDetails(context))];
}
