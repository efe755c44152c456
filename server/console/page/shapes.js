// Transactions by shape, and the page of one shape with its statements and its timeline.
import {bar, card, facts, flagged, list, numeric, whenLoaded} from './cards.js';
import {h} from './dom.js';
import {literal, query, ratesOf} from './fetched.js';
import {addressOf} from './links.js';
import {sampledTimeline} from './timeline.js';
import {count, dateTime, duration, empty, rate, sum} from './widgets.js';

const ROWS_AT_FIRST = 5;
// A fingerprint is too large for a number of JavaScript.
const COLUMNS = 'shapeid::text AS id, database, user_name, query, queryids::text[], calls, ' +
  'rollbacks, retries, total_ms, commit_ms, p50_ms, p99_ms, max_ms, last_call';

const meanCommit = (row) => (row.commit_ms > 0 ? row.commit_ms / row.calls : null);

export function shapeList(wanted) {
  const all = query(`SELECT ${COLUMNS} FROM isochron.transaction_shapes`, 5000);
  return whenLoaded(all, () => {
    const keyOf = (row) => [row.id, row.database, row.user_name].join();
    const shown = ratesOf(all, keyOf, ['calls']).filter(wanted);
    const total = sum(shown, (row) => row.total_ms);
    const owners = new Set(shown.map((row) => `${row.user_name} ${row.database}`));
    return list('transactions', shown, [
      ['transaction', (row) => [
        h('a.plain', {href: addressOf('shape', row.id)}, h('code.lines', row.query)),
        owners.size > 1 && h('small', `${row.user_name} in ${row.database}`)]],
      numeric('total time', (row) => row.total_ms, (ms) => [duration(ms), bar(ms / total)]),
      numeric('calls/s', (row) => row.perSecond?.calls, rate),
      numeric('calls', (row) => row.calls),
      numeric('median', (row) => row.p50_ms, duration),
      numeric('p99', (row) => row.p99_ms, duration),
      numeric('mean commit', meanCommit, duration),
      numeric('retries', (row) => row.retries, flagged('warn')),
      numeric('rollbacks', (row) => row.rollbacks, flagged('warn')),
    ], {
      sortBy: 'total time', atFirst: ROWS_AT_FIRST,
      none: 'No such transaction of several statements has ended.',
    });
  });
}

// `statementList` draws the statements that pass a test.
const details = (row, statementList) => [
  card('Transaction', h('small', `${row.user_name} in ${row.database}`),
    h('code.text.lines', row.query), facts({
      calls: count(row.calls), 'total time': duration(row.total_ms), median: duration(row.p50_ms),
      p99: duration(row.p99_ms), slowest: duration(row.max_ms),
      'mean commit': meanCommit(row) && duration(meanCommit(row)),
      retries: count(row.retries), rollbacks: count(row.rollbacks),
    }),
    h('p.muted', `Last run: ${dateTime(row.last_call)}. A statement that repeats is listed once.`)),
  sampledTimeline(row.timeline, 'A recent transaction of this shape'),
  card('Its statements, with their calls in all transactions', null, statementList((one) =>
    row.queryids.includes(one.id) && one.database === row.database)),
];

export const shapePage = (id, statementList) => whenLoaded(
  query(`SELECT ${COLUMNS}, timeline FROM isochron.transaction_shapes ` +
    `WHERE shapeid = ${literal(id)} ORDER BY total_ms DESC`, 5000),
  (found) => (found.length > 0 ? found.map((row) => details(row, statementList))
    : empty('No such transaction has ended yet.')));
