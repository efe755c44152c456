// Links to the page of a node, shard, table, statement or transaction.
import {h} from './dom.js';
import {literal, select} from './fetched.js';
import {allTables, busiestFirst} from './usage.js';
import {toast} from './widgets.js';

export const addressOf = (...parts) => `#${parts.map(encodeURIComponent).join('/')}`;
export const link = (text, ...parts) => h('a', {href: addressOf(...parts)}, text);
export const joined = (items) => items.map((item, i) => [i > 0 && ', ', item]);

export const nodeLink = (node) => node && link(`node ${node}`, 'node', node);
export const shardLink = (shard) => link(`shard ${shard}`, 'shard', shard);

// Leaves out the usual database and schema.
export function nameOf({database, schema, name}) {
  if (database !== 'isochron') return `${database}.${schema}.${name}`;
  return schema === 'public' ? name : `${schema}.${name}`;
}
export const tableLink = (table) => link(nameOf(table), 'table', table.relid);

// The busiest table comes first.
export function tablesIn(shard) {
  const tables = allTables().value ?? [];
  tables.byShard ??= Map.groupBy(
    tables.flatMap((table) => table.shards.map((id) => ({id, table}))), ({id}) => id);
  return busiestFirst(tables.byShard.get(shard)?.map(({table}) => table) ?? []);
}

// Names what a row of isochron.shards holds. The first shard also has the cluster's own rows.
export function contentOf(shard) {
  const [first, ...more] = tablesIn(shard.shard).map(nameOf);
  const system = shard.start_key === 'the first key' ? ['system'] : [];
  const tables = more.length > 1 ? [`${first} and ${more.length} more`] : [first, ...more];
  const names = [...(first ? tables : [shard.tables]), ...system];
  return names.filter(Boolean).join(', ') || 'no tables';
}

// Shows the text of one run. A click leads to all statements with its fingerprint.
export function runLink(text) {
  function onclick(event) {
    event.preventDefault();
    select(`SELECT isochron.queryid(${literal(text)})::text AS id`).then(
      ([{id}]) => location.assign(addressOf('statement', id)),
      () => toast('This text is cut short. Look for it under Statements.'));
  }
  return text && h('a.plain', {href: '#statements', onclick}, h('code', text));
}
