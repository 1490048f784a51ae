// SPDX-License-Identifier: BSD-3-Clause
// Shows the routers of one node, and the load of their workers.
import {h} from './dom.js';
import {bar, more, panel, statusIcon, table} from './widgets.js';
import {byName, exact, compact} from './format.js';

const workersMax = 12;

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
