// The Statements tab, and the page of one statement with its plan, timeline and transactions.
import {
  actionButton, bar, card, facts, filterBox, flagged, list, numeric, passes, viewButton, whenLoaded,
} from './cards.js';
import {h} from './dom.js';
import {literal, query, ratesOf} from './fetched.js';
import {addressOf, joined, tableLink} from './links.js';
import {plan} from './plan.js';
import {shapeList} from './shapes.js';
import {sampledTimeline} from './timeline.js';
import {allTables} from './usage.js';
import {count, dateTime, duration, empty, rate, sum} from './widgets.js';

// A fingerprint is too large for a number of JavaScript.
const COLUMNS = 'queryid::text AS id, database, user_name, query, calls, errors, retries, rows, ' +
  'total_ms, p50_ms, p99_ms, max_ms, last_call, tables::int8[]';

// These have one fingerprint, whatever the transaction does.
const BEGINS_OR_ENDS = /^(begin|start|commit|end|rollback|abort)\b/i;
const remarkOn = (row) => BEGINS_OR_ENDS.test(row.query) &&
  h('p', h('small', 'of all kinds of transaction together'));

export function statementList(wanted) {
  const all = query(`SELECT ${COLUMNS} FROM isochron.statements`, 5000);
  return whenLoaded(all, () => {
    const keyOf = (row) => [row.id, row.database, row.user_name].join();
    const shown = ratesOf(all, keyOf, ['calls', 'total_ms']).filter(wanted);
    const total = sum(shown, (row) => row.total_ms);
    const owners = new Set(shown.map((row) => `${row.user_name} ${row.database}`));
    return list('statements', shown, [
      ['statement', (row) => [
        h('a.plain', {href: addressOf('statement', row.id)}, h('code', row.query)), remarkOn(row),
        owners.size > 1 && h('small', `${row.user_name} in ${row.database}`)]],
      numeric('total time', (row) => row.total_ms, (ms) => [duration(ms), bar(ms / total)]),
      numeric('running now', (row) => row.perSecond?.total_ms, (ms) => rate(ms / 1000)),
      numeric('calls/s', (row) => row.perSecond?.calls, rate),
      numeric('calls', (row) => row.calls),
      numeric('median', (row) => row.p50_ms, duration),
      numeric('p99', (row) => row.p99_ms, duration),
      numeric('retries', (row) => row.retries, flagged('warn')),
      numeric('errors', (row) => row.errors, flagged('bad')),
    ], {sortBy: 'total time', none: 'No such statement has run.'});
  });
}

const passesFilter = (row) => passes('statement', `${row.query} ${row.user_name} ${row.database}`);

export const statements = () => [
  card('Transactions of all nodes', [
    filterBox('statement'),
    actionButton('Reset', 'Forget the figures of all statements and transactions, on all nodes?',
      'SELECT pg_stat_statements_reset()'),
    viewButton('isochron.transaction_shapes'),
  ], shapeList({wanted: passesFilter})),
  card('Statements of all nodes', viewButton('isochron.statements'), statementList(passesFilter)),
];

function details(row) {
  const tables = (allTables().value ?? []).filter((table) => row.tables.includes(table.relid));
  const time = (ms) => (ms === null ? null : duration(ms));
  return [
    card('Statement', h('small', `${row.user_name} in ${row.database}`), h('code.text', row.query),
      remarkOn(row), facts({
        calls: count(row.calls), 'total time': time(row.total_ms), median: time(row.p50_ms),
        p99: time(row.p99_ms), slowest: time(row.max_ms),
        'rows a call': rate(row.rows / row.calls || 0),
        retries: count(row.retries), errors: count(row.errors),
      }),
      h('p.muted', `Last run: ${dateTime(row.last_call)}. `,
        tables.length > 0 && ['Tables: ', joined(tables.map(tableLink))])),
    row.plan && plan(row.plan.split('\n')),
    sampledTimeline(row.timeline, 'A recent transaction with this statement'),
    // A shape belongs to the role at the transaction's end, which may not be the statement's.
    card('Its transactions', null, shapeList({
      condition: `${literal(row.id)}::int8 = ANY (queryids) ` +
        `AND database = ${literal(row.database)}`,
    })),
  ];
}

export const statementPage = (id) => whenLoaded(
  query(`SELECT ${COLUMNS}, plan, timeline FROM isochron.statements ` +
    `WHERE queryid = ${literal(id)} ORDER BY total_ms DESC`, 5000),
  (found) => (found.length > 0 ? found.map(details) : empty('No such statement has ended yet.')));
