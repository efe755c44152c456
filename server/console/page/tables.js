// The tables of all databases with their sizes, and the page of one.
import {
  bar, card, facts, filterBox, list, numeric, passes, viewButton, whenLoaded,
} from './cards.js';
import {h} from './dom.js';
import {query} from './fetched.js';
import {heatMap} from './heat.js';
import {allTables, nameOf, tableLink} from './links.js';
import {shardList} from './shards.js';
import {rows} from './state.js';
import {statementList} from './statements.js';
import {bytes, count, empty, rate, sum} from './widgets.js';

// Sizes cost a read of each index, and need a majority. The lists appear without them.
const SIZES = 'SELECT relid::int8, rows, bytes, index_bytes FROM isochron.tables';
const SIZES_EVERY_MS = 60_000;

export function tables() {
  const sizes = query(SIZES, SIZES_EVERY_MS);
  const sizeOf = new Map(sizes.value?.map((size) => [size.relid, size]));
  const total = sum(sizes.value ?? [], (size) => size.bytes);
  const load = new Map(rows('shards').map((shard) => [shard.shard, shard.requests]));
  const draw = (all) => list('tables',
    all.filter((t) => passes('table', nameOf(t))).map((t) => ({...t, ...sizeOf.get(t.relid)})), [
      ['table', tableLink],
      numeric('size', (t) => t.bytes, (size) => [bytes(size), bar(size / total)]),
      numeric('indexes', (t) => t.index_bytes, bytes),
      numeric('rows', (t) => t.rows),
      numeric('shards', (t) => t.shards.length),
      numeric('requests/s in its shards', (t) => sum(t.shards, (id) => load.get(id) ?? 0), rate),
    ], {sortBy: 'size', none: 'There is no such table.'});
  return card('Tables', [filterBox('table'), viewButton('isochron.tables')],
    sizes.error && h('p.bad', `The sizes cannot be read: ${sizes.error}`),
    whenLoaded(allTables(), draw));
}

function definition({relid, database}) {
  const columns = query('SELECT attname, format_type(atttypid, atttypmod) AS type, attnotnull ' +
    `FROM pg_attribute WHERE attrelid = ${relid} AND attnum > 0 AND NOT attisdropped ` +
    'ORDER BY attnum', SIZES_EVERY_MS, database);
  const indexes = query('SELECT pg_get_indexdef(indexrelid) AS text, indisprimary, ' +
    `pg_relation_size(indexrelid) AS bytes FROM pg_index WHERE indrelid = ${relid}`,
  SIZES_EVERY_MS, database);
  return h('.columns',
    card('Indexes', null, whenLoaded(indexes, (all) => list('indexes', all, [
      ['definition', (index) => h('code', index.text)],
      ['size', (index) => (index.indisprimary ? 'holds the rows' : bytes(index.bytes))],
    ], {none: 'It has no index.'}))),
    card('Columns', null, whenLoaded(columns, (all) => list('columns', all, [
      ['name', (column) => column.attname],
      ['type', (column) => [column.type, column.attnotnull && h('small', ' not null')]],
    ], {none: 'It has no column.'}))));
}

export const tablePage = (relid) => whenLoaded(allTables(), (all) => {
  const table = all.find((one) => one.relid === Number(relid));
  if (!table) return empty('There is no such table.');
  const size = query(`${SIZES} WHERE relid = ${table.relid}`, SIZES_EVERY_MS).value?.[0];
  const own = new Set(table.shards);
  return [
    card(`Table ${nameOf(table)}`, null, facts({
      rows: size && count(size.rows), size: size && bytes(size.bytes),
      indexes: size && bytes(size.index_bytes), shards: count(own.size),
    })),
    definition(table),
    card('Statements', null, statementList((row) => row.tables.includes(table.relid))),
    heatMap((shard) => own.has(shard)),
    card('Shards', null, shardList((shard) => own.has(shard.shard))),
  ];
});
