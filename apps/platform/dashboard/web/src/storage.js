// SPDX-License-Identifier: BSD-3-Clause
// Shows how each node uses its disk and its cache for keys.
import {byteSize} from './format.js';
import {hint, panel, table} from './widgets.js';

/** @param {KeyStorage} storage */
function storageCells({file_bytes, free_bytes, compaction_bytes, budget_bytes, unwritten_bytes, cached_reads, disk_reads}) {
  const reads = cached_reads + disk_reads;
  return [...[file_bytes, free_bytes, compaction_bytes, budget_bytes, unwritten_bytes].map(byteSize), reads ? `${Math.floor(100 * cached_reads / reads)} %` : null];
}

/** @param {ClusterReport} report */
export function storageView({storage, nodes}) {
  if (!storage) return null;
  return panel('storage', 'Keys on disk', null,
    table('Storage by node', ['Node', 'Files', 'Free', 'To compact', 'Memory budget', 'Unwritten', 'Cache hits'],
      nodes.flatMap(({id}) => storage[id] ? [[id, ...storageCells(storage[id])]] : [])),
    hint('If the amount to compact keeps growing, the disk is too slow. Cache hits count from the start of a node.'));
}
