// SPDX-License-Identifier: BSD-3-Clause
// Shows the state of continuous backups.
import {byteSize, counted, dateAndTime, duration} from './format.js';
import {factList, hint, panel} from './widgets.js';

/** @param {ClusterReport} report */
export function backupsView({backups}) {
  if (!backups?.enabled) return null;
  const ago = (/** @type {number | null} */ seconds) => `${duration(1000 * (seconds ?? 0))} ago`;
  return panel('backups', 'Backups', null,
    factList([
      ['Archive', backups.location],
      ['Newest restore point', backups.newest ? `${dateAndTime(backups.newest)}, ${ago(backups.lag_seconds)}` : 'None yet'],
      ['Oldest restore point', dateAndTime(backups.oldest)],
      ['Newest verified point', backups.verified ? `${dateAndTime(backups.verified)}, ${ago(backups.verified_age_seconds)}` : 'None yet'],
      ['Size', `${byteSize(backups.bytes)} in ${counted(backups.points, 'restore point')}`],
      ['Activity', backups.activity],
      ['Error', backups.error]]),
    hint('Run the command "backups verify" every day, to make sure that the archive can be restored.'));
}
