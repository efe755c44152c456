// The load of each table, from the counters of pg_stat_user_tables.
import {query, ratesOf} from './fetched.js';
import {state} from './state.js';

const USAGE = 'SELECT relid::int8, seq_scan + coalesce(idx_scan, 0) AS scans, ' +
  'seq_tup_read + coalesce(idx_tup_fetch, 0) AS read, ' +
  'n_tup_ins + n_tup_upd + n_tup_del AS written FROM pg_stat_user_tables';

export const allTables = () =>
  query('SELECT relid::int8, database, schema, name, shards FROM isochron.tables', 10_000);

// The view covers one database. With many of them, each is asked less often.
export function usageIn(database) {
  if (state.self.not_ready) return {error: 'this node is not ready'};
  const tables = allTables().value ?? [];
  tables.databases ??= new Set(tables.map((table) => table.database)).size;
  return query(USAGE, Math.max(3000, 500 * tables.databases), database);
}

// Returns a table's counts, and their rates under `perSecond`. It is undefined until they arrive.
export function usageOf({relid, database}) {
  const usage = usageIn(database);
  if (!usage.value) return undefined;
  usage.value.byTable ??= new Map(ratesOf(usage, (row) => row.relid, ['scans', 'read', 'written'])
    .map((row) => [row.relid, row]));
  return usage.value.byTable.get(relid);
}

// Ranks by scans and written rows: first by their present rate, and then by all so far. A table
// counts with an even share for each of its shards.
export function busiestFirst(tables) {
  if (tables.length < 2) return tables;
  return tables.map((table) => {
    const usage = usageOf(table);
    const share = (counts) => (counts ? (counts.scans + counts.written) / table.shards.length : 0);
    return {table, now: share(usage?.perSecond), ever: share(usage)};
  }).sort((a, b) => b.now - a.now || b.ever - a.ever).map(({table}) => table);
}
