// SPDX-License-Identifier: BSD-3-Clause
// Shows which nodes store and lead each partition, and the move that is in progress.
import {h} from './dom.js';
import {byteSize, compact} from './format.js';
import {hint, panel, statusIcon, table} from './widgets.js';

/** @param {Partition} partition @param {string} node @returns {[Tone, string]} */
function replicaState(partition, node) {
  if (partition.replicas[node] === 'down') return ['bad', 'down'];
  if (node === partition.moving_to) return ['warn', 'joining'];
  if (node === partition.moving_from) return ['warn', 'leaving'];
  if (node === partition.leader) return ['good', 'leader'];
  if (partition.replicas[node] === 'in_sync') return ['off', 'copy'];
  return ['warn', partition.leader ? 'behind' : 'waiting'];
}

/** @param {Partition} partition @param {string} node */
function replicaCell(partition, node) {
  if (!(node in partition.replicas)) return null;
  const [tone, label] = replicaState(partition, node);
  return h('span.replica', {}, statusIcon(tone), label);
}

/** @param {Partition} partition */
function partitionState({leader, moving_from, moving_to, moving_for_s, move_is_stuck, critical_zone}) {
  if (!leader) return h('strong', {}, 'no leader');
  const move = `from ${moving_from} to ${moving_to} for ${moving_for_s} s`;
  if (moving_to) return move_is_stuck ? h('strong', {}, `stuck moving ${move}`) : `moving ${move}`;
  return critical_zone ? `serving, with most copies in the zone ${critical_zone}` : 'serving';
}

/** Only the leader measures a partition. @param {Partition} partition */
function loadCells({leader, bytes, requests_per_s}) {
  return leader ? [byteSize(bytes), compact(requests_per_s)] : [null, null];
}

/** @param {ClusterReport} report */
export function partitionsView({partitions, nodes}) {
  if (!partitions) return null;
  const ids = nodes.map(node => node.id);
  return panel('partitions', 'Partitions', null,
    table('Replicas by node', ['Partition', ...ids, 'Size', 'Requests/s', 'State'],
      partitions.list.map(partition => [partition.name, ...ids.map(id => replicaCell(partition, id)), ...loadCells(partition), partitionState(partition)])),
    hint(`Each partition has ${partitions.copies} replicas, and its keys run on its leader.`));
}
