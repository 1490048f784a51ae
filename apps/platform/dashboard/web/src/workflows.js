// SPDX-License-Identifier: BSD-3-Clause
// Lets the user browse workflows by state, follow their steps, and retry or cancel a workflow.
import {h} from './dom.js';
import {counted, dateAndTime, latency} from './format.js';
import {detailsLink, detailsPane, errorText, excerpt, filterButtons, inputAndResult, listWithDetails, pagedTable, searchForm, setFilter,
        stateLabel, whenLoaded} from './tab_widgets.js';
import {changeButton, factList, hint} from './widgets.js';

const stepsMax = 200;
const ages = [{value: '', label: 'Any time'}, {value: '3600', label: 'Last hour'}, {value: '86400', label: 'Last day'}];

/** Describes what a retry would do, or returns '' if there is nothing to retry. @param {WorkflowDetails} workflow */
function retryEffect({state, can_resume, steps}) {
  if (state === 'paused') return 'The workflow resumes where it was paused.';
  if (can_resume) return 'The workflow goes on at the step that has failed. Steps that have succeeded do not run again.';
  return state === 'waiting' && steps.some(step => step.state === 'pending' && step.failures > 0) ? 'The failing step runs again now.' : '';
}

/** @param {TabContext} context @param {WorkflowDetails} workflow */
function workflowActions({view, controls}, workflow) {
  const {id, state, parent} = workflow, effect = retryEffect(workflow);
  return [
    effect && changeButton(view, controls, 'Retry', {
      action: {do: 'retry_workflow', workflow: id}, title: `Retry the workflow ${id}?`, confirmLabel: 'Retry it', text: effect}),
    ['failed', 'cancelled'].includes(state) && !parent && changeButton(view, controls, 'Start over', {
      action: {do: 'start_workflow_over', workflow: id}, title: `Start the workflow ${id} over?`, confirmLabel: 'Run all steps again',
      text: 'All its steps run again with new idempotency keys, including those that have succeeded.'}),
    ['running', 'waiting', 'paused'].includes(state) && changeButton(view, controls, 'Cancel', {
      action: {do: 'cancel_workflow', workflow: id}, title: `Cancel the workflow ${id}?`, confirmLabel: 'Cancel the workflow', dismissLabel: 'Keep it',
      text: 'The workflow stops before its next operation and runs its compensations.'})];
}

/** @param {TabContext} context @param {WorkflowStep} step */
const stepItem = (context, step) => h('li.step', {key: step.entry},
  h('p', {}, h('span.badge', {}, `${step.entry}. ${step.is_compensation ? 'compensation: ' : ''}${step.kind} `),
    step.kind === 'child' ? detailsLink(context, 'workflows', step.name) : h('strong', {}, step.name),
    step.task && h('span.badge', {}, ` · task ${step.task}`),
    step.started && h('span.badge', {}, ` · ${dateAndTime(step.started)}`, typeof step.took_ms === 'number' && `, took ${latency(step.took_ms)}`),
    step.failures > 0 && h('span.badge', {}, ` · ${counted(step.failures, 'failed attempt')}`),
    step.state === 'pending' && step.due && h('span.badge', {}, ` · due ${dateAndTime(step.due)}`)),
  stateLabel(step.state),
  errorText(step.problem));

/** @param {TabContext} context */
function workflowDetails(context) {
  const result = context.queries.use('workflow', {id: context.selected});
  return detailsPane(context, 'Workflow', result.data && workflowActions(context, result.data), whenLoaded(result, workflow => [
    factList([
      ['Kind', workflow.kind],
      ['State', stateLabel(workflow.state)],
      ['Started', dateAndTime(workflow.started)],
      ['Tags', workflow.tags?.join(', ')],
      ['Parent', workflow.parent && detailsLink(context, 'workflows', workflow.parent)],
      ['Queued signals', workflow.waiting_signals],
      ['Compensations', workflow.compensations_left > 0 && `${workflow.compensations_left} left`],
      ['Trace', workflow.trace && detailsLink(context, 'traces', workflow.trace)]]),
    errorText(workflow.problem),
    h('h4', {}, workflow.steps.length > stepsMax ? `Last ${stepsMax} steps` : 'Steps'),
    workflow.steps.length > 0 ? h('ol.plain', {}, workflow.steps.slice(-stepsMax).map(step => stepItem(context, step))) : hint('No steps are recorded.'),
    inputAndResult(context, workflow, 'Keys, error messages, the input and the result')]));
}

/** @param {TabContext} context */
export function workflowsView(context) {
  const {queries, controls, cursors, filters} = context;
  const stateChoices = queries.use('workflow_counts').data?.states.map(({state, workflows}) => ({value: state, label: state, count: workflows})) ?? [];
  const {state = '', kind = '', tag = '', age = ''} = filters, after = cursors.at(-1) ?? '', maySearch = context.view.mayChange;
  const page = maySearch && (kind || tag || age) ? queries.use('found_workflows', {state, kind, tag, newer_than_s: Number(age), after})
    : queries.use('workflows', {state, after});
  const list = pagedTable(context, 'workflows', page, ['ID', 'Kind', 'State', 'Started', 'Current step or error'], ({id, kind, state, started, at, problem}) =>
    [detailsLink(context, 'workflows', id), kind, stateLabel(state), dateAndTime(started), excerpt([at, problem].filter(Boolean).join(': '))]);
  return [
    h('div.toolbar', {},
      filterButtons(context, 'state', [{value: '', label: 'All states'}, ...stateChoices]),
      searchForm('Workflow ID', id => controls.browse('workflows', {selected: id}))),
    maySearch && h('div.toolbar', {},
      filterButtons(context, 'age', ages),
      searchForm('Kind', text => setFilter(context, 'kind', text), kind),
      searchForm('Tag', text => setFilter(context, 'tag', text), tag)),
    listWithDetails(list, context.selected && workflowDetails(context))];
}
