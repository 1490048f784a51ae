// SPDX-License-Identifier: BSD-3-Clause
// Services, routers and jobs.
import {h} from './dom.js';
import {bar, changeButton, hint, panel, sign, table} from './parts.js';
import {byName, exact, listed, rough} from './words.js';

const rowsMax = 50, workersMax = 12;

/** @param {unknown[]} all */
const more = (all, most = rowsMax) => all.length > most && hint(`and ${exact(all.length - most)} more`);

/** The kind and the name of the service that holds this name. @param {string} name */
function serviceOf(name) {
  const [first, ...rest] = name.split('/');
  if (first === 'child' && rest.length > 0) return ['one in the cluster', rest.join('/')];
  if (first === 'keyed' && rest.length > 1) return ['an actor for each key', rest.slice(0, -1).join('/')];
  return rest.length > 0 ? ['instances', [first, ...rest.slice(0, -1)].join('/')] : ['single', name];
}

/** @param {Look} look */
export function servicesView(look) {
  /** @type {Map<string, {kind: string, owners: Set<string>}>} */
  const all = new Map();
  for (const {name, owner} of look.names) {
    const [kind, service] = serviceOf(name), its = all.get(service) ?? {kind, owners: new Set()};
    all.set(service, its);
    its.owners.add(owner);
  }
  return panel('services', 'Services', null, all.size === 0 ? hint('This program offers none. Those of an application stand here, with the nodes on which they live.')
    : [table('Services', ['Name', 'Kind', 'Lives on'], [...all].slice(0, rowsMax).map(([name, one]) => [name, one.kind, listed([...one.owners].sort(byName))])), more([...all])]);
}

/** @param {Look} look @param {Choice} choice */
export function routersView(look, choice) {
  const all = look.nodes.find(one => one.id === choice.node)?.routers ?? [];
  return all.length > 0 && panel('routers', `Routers of ${choice.node}`, null, all.slice(0, workersMax).map(router => {
    const most = Math.max(4, ...router.workers.map(one => one.load));
    const workers = [...router.workers].sort((a, b) => b.load - a.load).slice(0, workersMax).sort((a, b) => byName(a.name, b.name));
    return h('div.router', {key: router.service},
      h('h3', {}, router.service, ' ', h('span', {}, `${rough(router.done)} done · ${rough(router.failed + router.rejected)} failed · ${exact(router.waiting)} wait`)),
      table(`Workers of ${router.service}`, ['Worker', 'Load', '#Done', '#Failed'], workers.map(one => [
        one.name, h('span.load', {}, bar(one.load / most), exact(one.load), one.state !== 'up' && [sign('warn'), one.state]), rough(one.done), rough(one.failed)])),
      more(router.workers, workersMax));
  }), more(all, workersMax));
}

/** @param {import('./model.js').Model} model @param {Choice} choice @param {Controls} controls */
export function jobsView({jobs}, choice, controls) {
  return jobs.kinds.length > 0 && panel('jobs', 'Jobs', null,
    table('Jobs', ['Kind', '#Waiting', '#Running', '#Done', '#Put aside'], jobs.kinds.slice(0, rowsMax).map(one =>
      [one.kind + (one.paused ? ' (paused)' : ''), exact(one.waiting + one.ready), exact(one.running), exact(one.done), exact(one.put_aside)])),
    jobs.putAside.length > 0 && [h('h3', {}, 'Put aside'), h('ul.plain', {}, jobs.putAside.map(job => h('li.job', {key: job.id},
      h('p', {}, h('strong', {}, job.id), ' ', job.problem.slice(0, 300)),
      changeButton(choice, controls, 'Retry', {order: {do: 'retry_job', job: job.id}, title: `Retry the job ${job.id}?`, yes: 'Retry it', text: 'It runs now, with all its tries.'}))))]);
}
