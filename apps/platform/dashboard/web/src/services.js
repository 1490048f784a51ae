// SPDX-License-Identifier: BSD-3-Clause
// Shows services, routers and jobs.
import {h} from './dom.js';
import {bar, changeButton, hint, panel, statusIcon, table} from './widgets.js';
import {byName, exact, listed, compact} from './format.js';

const rowsMax = 50, workersMax = 12;

/** @param {unknown[]} items */
const more = (items, limit = rowsMax) => items.length > limit && hint(`and ${exact(items.length - limit)} more`);

/** Returns the kind and name of the service that a registered name belongs to. @param {string} name */
function serviceOf(name) {
  const [first, ...rest] = name.split('/');
  if (first === 'child' && rest.length > 0) return ['cluster singleton', rest.join('/')];
  if (first === 'keyed' && rest.length > 1) return ['keyed actors', rest.slice(0, -1).join('/')];
  return rest.length > 0 ? ['instances', [first, ...rest.slice(0, -1)].join('/')] : ['single', name];
}

/** @param {ClusterReport} report */
export function servicesView(report) {
  /** @type {Map<string, {kind: string, owners: Set<string>}>} */
  const services = new Map();
  for (const {name, owner} of report.names) {
    const [kind, service] = serviceOf(name), entry = services.get(service) ?? {kind, owners: new Set()};
    services.set(service, entry);
    entry.owners.add(owner);
  }
  return panel('services', 'Services', null, services.size === 0 ? hint('No services are registered. The services of an application are listed here with their nodes.')
    : [table('Services', ['Name', 'Kind', 'Nodes'], [...services].slice(0, rowsMax).map(([name, entry]) => [name, entry.kind, listed([...entry.owners].sort(byName))])), more([...services])]);
}

/** @param {ClusterReport} report @param {ViewState} view */
export function routersView(report, view) {
  const routers = report.nodes.find(node => node.id === view.node)?.routers ?? [];
  return routers.length > 0 && panel('routers', `Routers of ${view.node}`, null, routers.slice(0, workersMax).map(router => {
    const loadMax = Math.max(4, ...router.workers.map(worker => worker.load));
    const workers = [...router.workers].sort((a, b) => b.load - a.load).slice(0, workersMax).sort((a, b) => byName(a.name, b.name));
    return h('div.router', {key: router.service},
      h('h3', {}, router.service, ' ', h('span', {}, `${compact(router.done)} done · ${compact(router.failed + router.rejected)} failed · ${exact(router.waiting)} waiting`)),
      table(`Workers of ${router.service}`, ['Worker', 'Load', '#Done', '#Failed'], workers.map(worker => [
        worker.name, h('span.load', {}, bar(worker.load / loadMax), exact(worker.load), worker.state !== 'up' && [statusIcon('warn'), worker.state]), compact(worker.done), compact(worker.failed)])),
      more(router.workers, workersMax));
  }), more(routers, workersMax));
}

/** @param {import('./model.js').Model} model @param {ViewState} view @param {Controls} controls */
export function jobsView({jobs}, view, controls) {
  return jobs.kinds.length > 0 && panel('jobs', 'Jobs', null,
    table('Jobs', ['Kind', '#Waiting', '#Running', '#Done', '#Dead-lettered'], jobs.kinds.slice(0, rowsMax).map(counts =>
      [counts.kind + (counts.paused ? ' (paused)' : ''), exact(counts.waiting + counts.ready), exact(counts.running), exact(counts.done), exact(counts.put_aside)])),
    jobs.deadLettered.length > 0 && [h('h3', {}, 'Dead-lettered'), h('ul.plain', {}, jobs.deadLettered.map(job => h('li.job', {key: job.id},
      h('p', {}, h('strong', {}, job.id), ' ', job.problem.slice(0, 300)),
      changeButton(view, controls, 'Retry', {action: {do: 'retry_job', job: job.id}, title: `Retry the job ${job.id}?`, confirmLabel: 'Retry it', text: 'The job runs again now, with its attempt count reset.'}))))]);
}
