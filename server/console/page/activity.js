// Lock waits as trees below their blockers, busy sessions, and slow statements.
import {actionButton} from './cards.js';
import {h} from './dom.js';
import {literal} from './fetched.js';
import {link, nodeLink, runLink, shardLink} from './links.js';
import {rows} from './state.js';
import {clockTime, duration, empty, shownOf, table} from './widgets.js';

const ROWS_SHOWN = 50;

// The session may go on to another transaction while the user decides. It is then left alone.
export function endButton({node, session, transaction, query}) {
  const same = transaction ? `transaction = ${literal(transaction)}` : "state <> 'idle'";
  return actionButton('End session',
    [h('h2', `End session ${session} on node ${node}?`),
      h('p', 'Its transaction rolls back, and its client is disconnected.'), h('code.text', query)],
    'SELECT isochron.terminate_session(node, session) FROM isochron.sessions ' +
    `WHERE node = ${node} AND session = ${session} AND ${same}`);
}

function transactionBox(id, wait) {
  const known = rows('transactions').find((row) => row.transaction === id);
  const badge = wait
    ? h('span.badge.warn', `waiting for ${duration(wait.since)}`)
    : known && h('span.badge.bad', `${known.state}, ${duration(known.age)} old`);
  const session = rows('sessions').find((row) => row.transaction === id);
  const name = known?.session
    ? `Session ${known.session} on node ${known.node}` : `Transaction ${id}`;
  return h('.box', {title: `transaction ${id}`}, known?.session && endButton(known), badge,
    h('b', link(name, 'transaction', id)),
    wait ? [` wants ${wait.key} in `, shardLink(wait.shard), `, ${wait.mode}`] : ' holds locks',
    known?.coordinator && ['; ', shardLink(known.coordinator), ' coordinates'],
    session && h('small', ' · ',
      [session.user_name, session.application_name, session.state].filter(Boolean).join(' · ')),
    runLink(known?.query));
}

// `wanted` selects rows of isochron.lock_waits. Without it, old prepared transactions appear too.
export function lockWaits(wanted) {
  const all = rows('lock_waits').filter(wanted ?? Boolean);
  const waits = all.toSorted((a, b) => b.since - a.since).slice(0, ROWS_SHOWN);
  const byHolder = Map.groupBy(waits, (wait) => wait.holder);
  const waiting = new Set(waits.map((wait) => wait.waiter));
  const drawn = new Set();
  function branch(id, wait) {
    const blocked = drawn.has(id) ? [] : byHolder.get(id) ?? [];
    drawn.add(id);
    return h('li', transactionBox(id, wait), h('ul', blocked.map((w) => branch(w.waiter, w))));
  }
  // The nodes report at different moments, so the waits may form a cycle that has no root.
  const holders = [...byHolder.keys()].sort((a, b) => waiting.has(a) - waiting.has(b));
  const stuck = rows('transactions').filter((row) => row.state === 'prepared' && row.age > 1000);
  const roots = wanted ? holders : [...holders, ...stuck.map((row) => row.transaction)];
  if (roots.length === 0) return empty('No transaction is waiting for a lock.');
  return [
    h('ul.tree', roots.map((id) => !drawn.has(id) && branch(id))),
    shownOf(ROWS_SHOWN, all.length, 'wait'),
  ];
}

const userOf = (row) => [row.user_name, ' ', h('small', row.application_name)];

export function sessions(wanted = Boolean) {
  const busy = rows('sessions').filter(wanted)
    .filter((s) => s.state !== 'idle' && s.application_name !== 'console panel')
    .sort((a, b) => a.since - b.since);
  if (busy.length === 0) return empty('All sessions are idle.');
  return [
    table(['for', 'statement', 'state', 'node', 'session', 'user', ''],
      busy.slice(0, ROWS_SHOWN).map((s) => [
        duration(s.age), runLink(s.query), s.state, nodeLink(s.node),
        s.transaction ? link(s.session, 'transaction', s.transaction) : s.session,
        userOf(s), endButton(s)])),
    shownOf(ROWS_SHOWN, busy.length, 'session'),
  ];
}

export function slowStatements() {
  const slow = rows('slow_statements').toSorted((a, b) => b.duration - a.duration);
  if (slow.length === 0) return empty('No statement has taken 100 ms or more.');
  const took = (s) => [duration(s.duration),
    h('.meter', {style: `width: ${(80 * s.duration) / slow[0].duration}px`})];
  return [
    table(['took', 'statement', 'started', 'node', 'user'], slow.slice(0, ROWS_SHOWN).map(
      (s) => [took(s), runLink(s.query), clockTime(s.started), nodeLink(s.node), userOf(s)])),
    shownOf(ROWS_SHOWN, slow.length, 'statement'),
  ];
}
