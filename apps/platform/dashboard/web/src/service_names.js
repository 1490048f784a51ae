// SPDX-License-Identifier: BSD-3-Clause
// Derives the application's services and parts from the registered names.

/** An application may have its own service whose name ends in -admin, so these are listed one by one. */
const adminServices = new Set(['job-desk', 'job-admin', 'key-admin', 'reminder-admin', 'schedule-admin', 'transaction-admin', 'workflow-admin']);

/** Tells whether bulwark itself provides the service, job kind or child of `app`. @param {string} name */
export const isInternal = name => /^(keyed-)?bulwark\./.test(name) || adminServices.has(name.split('/')[0]);

/** Returns the kind and name of the service that a registered name belongs to. @param {string} name */
function serviceOf(name) {
  const [first, ...rest] = name.split('/');
  if (first === 'child' && rest.length > 0) return ['cluster singleton', rest.join('/')];
  if (first === 'keyed' && rest.length > 1) return ['keyed actors', rest.slice(0, -1).join('/')];
  return rest.length > 0 ? ['instances', [first, ...rest.slice(0, -1)].join('/')] : ['single', name];
}

/** @param {ClusterReport} report */
export function servicesOf(report) {
  /** @type {Map<string, {kind: string, owners: Set<string>}>} */
  const services = new Map();
  for (const {name, owner} of report.names) {
    const [kind, service] = serviceOf(name), entry = services.get(service) ?? {kind, owners: new Set()};
    services.set(service, entry);
    entry.owners.add(owner);
  }
  return services;
}

/** Returns the tabs for the parts that the program has. @param {ClusterReport} report @param {Actor | undefined} root */
export function tabsOf(report, root) {
  const services = servicesOf(report);
  /** @type {Tab[]} */
  const tabs = [];
  if (services.size > 0 || root?.children?.some(child => child.id === 'app')) tabs.push('services', 'traces');
  if (services.has('job-desk')) tabs.push('jobs');
  if (services.has('workflow-admin')) tabs.push('workflows');
  if (services.has('schedule-admin')) tabs.push('schedules');
  if (services.has('key-admin') && [...services].some(([name, {kind}]) => kind === 'keyed actors' && !isInternal(name))) tabs.push('keys');
  return tabs;
}
