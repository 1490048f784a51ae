// SPDX-License-Identifier: BSD-3-Clause
// Shows the sizes of the keyed services. An operator can also browse their keys, states and reminders.
import {h} from './dom.js';
import {byteSize, dateAndTime, exact} from './format.js';
import {isInternal} from './service_names.js';
import {detailsLink, detailsPane, errorText, filterButtons, listWithDetails, pagedTable, searchForm, setFilter, tokenHint, valueBlock,
        whenLoaded} from './tab_widgets.js';
import {factList, hint, table} from './widgets.js';

/** @param {TabContext} context @param {string} service */
const keyDetails = (context, service) => detailsPane(context, 'Key', null, whenLoaded(context.queries.use('key', {service, id: context.selected}), key => [
  factList([['Service', service], ['State size', byteSize(key.bytes)]]),
  valueBlock('State', key.state) || hint('The state cannot be shown as JSON.'),
  key.reminders.length > 0 && [
    h('h4', {}, 'Reminders'),
    h('ul.plain', {}, key.reminders.map(({name, due}) => h('li', {}, h('strong', {}, name), ' ', h('time', {}, dateAndTime(due)))))],
  !!key.collections?.length && table('Collections and files', ['Collection or file', 'Kind', '#Items', '#Size'],
    key.collections.map(({name, kind, items, bytes}) => [name, kind, items === null ? '' : exact(items), byteSize(bytes)]))]));

/** Splits at the spaces outside of double quotes, as in `city="New York" total>=5`. @param {string} text */
export const splitConditions = text =>
  (text.replace(/"[^"]*"|\s*([<>]=?|=)\s*/g, (match, sign) => sign ?? match).match(/(?:"[^"]*"|\S)+/g) ?? []).map(word => word.replace(/"([^"]*)"/g, '$1'));

/** @param {Index[]} indexes */
const indexTable = indexes => table('Indexes', ['Index', 'Kind', 'State'], indexes.map(({fields, kind, state, percent, problem}) =>
  [fields ?? 'changes', kind, [state, state === 'building' && ` (${percent} %)`, errorText(problem ?? '')]]));

/** @param {TabContext} context @param {QueryResponses['key_counts']['services']} services */
function keyBrowser(context, services) {
  const {queries, cursors, filters: {service = services[0].service, prefix = '', search = ''}} = context;
  const indexes = queries.use('indexes', {service}).data?.indexes ?? [], after = cursors.at(-1) ?? '';
  const canSearch = indexes.some(index => index.fields), conditions = canSearch ? splitConditions(search) : [];
  const page = conditions.length > 0 ? queries.use('found_keys', {service, conditions, after}) : queries.use('keys', {service, prefix, after});
  const list = pagedTable(context, 'keys', page, ['Key', '#State size'], ({key, bytes}) => [detailsLink(context, 'keys', key), byteSize(bytes)]);
  const totalBytes = services.find(counts => counts.service === service)?.bytes ?? 0;
  return [
    h('div.toolbar', {},
      filterButtons(context, 'service', services.map(counts => ({value: counts.service, label: counts.service, count: counts.keys}))),
      searchForm('Key prefix', text => setFilter({...context, filters: {service}}, 'prefix', text), prefix),
      canSearch && searchForm('Conditions, as in total>=5', text => setFilter({...context, filters: {service}}, 'search', text), search)),
    listWithDetails([list, hint(`All keys of ${service} take ${byteSize(totalBytes)}, including overhead.`), indexes.length > 0 && indexTable(indexes)],
      context.selected && keyDetails(context, service))];
}

/** @param {TabContext} context */
export const keysView = context => whenLoaded(context.queries.use('key_counts'), response => {
  const services = response.services.filter(({service}) => !isInternal(service));
  if (services.length === 0) return hint('No keyed service is running.');
  if (context.view.mayChange) return keyBrowser(context, services);
  return [
    table('Keyed services', ['Service', '#Keys', '#Size'], services.map(({service, keys, bytes}) => [service, exact(keys), byteSize(bytes)])),
    tokenHint(context, 'The names and states of keys')];
});
