// Links to the page of a node, shard, table, statement or transaction.
import {h} from './dom.js';
import {literal, query, select} from './fetched.js';
import {toast} from './widgets.js';

export const addressOf = (...parts) => `#${parts.map(encodeURIComponent).join('/')}`;
export const link = (text, ...parts) => h('a', {href: addressOf(...parts)}, text);
export const joined = (items) => items.map((item, i) => [i > 0 && ', ', item]);

export const nodeLink = (node) => node && link(`node ${node}`, 'node', node);
export const shardLink = (shard) => link(`shard ${shard}`, 'shard', shard);

export const allTables = () =>
  query('SELECT relid::int8, database, schema, name, shards FROM isochron.tables', 10_000);

// Leaves out the usual database and schema.
export function nameOf({database, schema, name}) {
  if (database !== 'isochron') return `${database}.${schema}.${name}`;
  return schema === 'public' ? name : `${schema}.${name}`;
}
export const tableLink = (table) => link(nameOf(table), 'table', table.relid);

export function tablesIn(shard) {
  const tables = allTables().value ?? [];
  tables.byShard ??= Map.groupBy(
    tables.flatMap((table) => table.shards.map((id) => ({id, table}))), ({id}) => id);
  return tables.byShard.get(shard)?.map(({table}) => table) ?? [];
}

// Names what a row of isochron.shards holds.
export function contentOf(shard) {
  const [first, ...more] = tablesIn(shard.shard).map(nameOf);
  if (more.length > 1) return `${first} and ${more.length} more`;
  if (first) return [first, ...more].join(', ');
  return shard.tables || (shard.start_key === 'the first key' ? 'system' : 'no tables');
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
