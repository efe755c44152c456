// Data that is fetched only while a panel shows it. A panel asks at each redraw, and gets what has
// arrived so far.
import {call} from './api.js';

const TIMEOUT_MS = 65_000;
const FORGET_AFTER_MS = 120_000;

const entries = new Map();

export const redraw = () => dispatchEvent(new Event('redraw'));
export const literal = (text) => `'${String(text).replaceAll("'", "''")}'`;

// Returns {value, error}. Both are undefined at first, and an error keeps the last value.
// `previous` is the value before the last, which came `elapsedMs` earlier.
function fetched(key, everyMs, load) {
  const now = Date.now();
  for (const [old, {used}] of entries) if (now - used > FORGET_AFTER_MS) entries.delete(old);
  if (!entries.has(key)) entries.set(key, {key, due: 0});
  const entry = Object.assign(entries.get(key), {used: now});
  if (now < entry.due) return entry;
  entry.due = Infinity;
  load().then((value) => {
    const [previous, elapsedMs] = [entry.value, Date.now() - entry.arrived];
    return {value, previous, elapsedMs, arrived: Date.now(), error: undefined};
  }, (error) => ({error: error.message})).then((news) => {
    Object.assign(entry, news, {due: Date.now() + everyMs});
    redraw();
  });
  return entry;
}

// Runs a query beside the tab's own session. Returns an object for each row, with the `warnings`.
export async function select(sql, database = 'isochron') {
  const text = `SELECT json_agg(q) FROM (${sql}) q`;
  const {results, notices, error} = await call('query', {database, text}, TIMEOUT_MS);
  if (error) throw new Error(error.message);
  const warnings = notices.map((notice) => notice.message);
  return Object.assign(JSON.parse(results[0].rows[0][0] ?? '[]'), {warnings});
}

// A browser opens only six connections to a node. Queries that wait for a shard take at most two,
// so that the polls go on.
const running = new Set();
async function selectInTurn(sql, database) {
  while (running.size >= 2) await Promise.race(running);
  const result = select(sql, database);
  const ended = result.catch(() => {}).then(() => running.delete(ended));
  running.add(ended);
  return result;
}

export const query = (sql, everyMs, database) =>
  fetched(`${database} ${sql}`, everyMs, () => selectInTurn(sql, database));

// Returns the rows of a query, with the growth of the counters `names` under `perSecond`. That
// needs two answers from the same nodes, and a warning names each node that is missing.
export function ratesOf({value, previous, elapsedMs}, keyOf, names) {
  if (previous?.warnings.join() !== value.warnings.join()) return value;
  const before = new Map(previous.map((row) => [keyOf(row), row]));
  const growth = (row, name) => Math.max(0, row[name] - (before.get(keyOf(row))?.[name] ?? 0));
  return value.map((row) => ({...row, perSecond: Object.fromEntries(
    names.map((name) => [name, (1000 * growth(row, name)) / elapsedMs]))}));
}

const pauseFor = (seconds) => (seconds > 900 ? 30_000 : 5000);

// Each frame has the figures of each node by name.
export const figuresOf = (seconds) => fetched(`figures ${seconds}`, pauseFor(seconds), async () => {
  const history = await call('history', {seconds}, TIMEOUT_MS);
  const named = (values) => Object.fromEntries(history.figures.map((name, i) => [name, values[i]]));
  for (const frame of history.frames) {
    frame.nodes = new Map(Object.entries(frame.nodes).map(([node, all]) => [+node, named(all)]));
  }
  return history;
});

export const heatOf = (seconds) => fetched(`heat ${seconds}`, pauseFor(seconds),
  () => call('history', {seconds, heat: true}, TIMEOUT_MS));

export function refreshAll() {
  for (const entry of entries.values()) if (entry.due !== Infinity) entry.due = 0;
  redraw();
}
