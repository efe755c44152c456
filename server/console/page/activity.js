// Lock waits as trees below their blockers, busy sessions, and slow statements.
import {h} from './dom.js';
import {clockOf, rows, state} from './state.js';
import {clockTime, duration, empty, shownOf, table} from './widgets.js';

const ROWS_SHOWN = 50;

function transactionBox(id, wait) {
  const known = rows('transactions').find((row) => row.transaction === id);
  const badge = wait
    ? h('span.badge.warn', `waiting for ${duration(wait.since)}`)
    : known && h('span.badge.bad', `${known.state}, ${duration(known.age)} old`);
  return h('.box', {title: `transaction ${id}`}, badge,
    h('b', known?.session ? `Session ${known.session} on node ${known.node}` : `Transaction ${id}`),
    wait ? ` wants ${wait.key} in shard ${wait.shard}, ${wait.mode}` : ' holds locks',
    known?.coordinator && `; shard ${known.coordinator} coordinates`,
    h('code', known?.query));
}

export function lockWaits() {
  const waits = rows('lock_waits').toSorted((a, b) => b.since - a.since).slice(0, ROWS_SHOWN);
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
  const roots = [...holders, ...stuck.map((row) => row.transaction)];
  if (roots.length === 0) return empty('No transaction is waiting for a lock.');
  return [
    h('ul.tree', roots.map((id) => !drawn.has(id) && branch(id))),
    shownOf(ROWS_SHOWN, rows('lock_waits').length, 'wait'),
  ];
}

const userOf = (row) => [row.user_name, ' ', h('small', row.application_name)];

export function sessions() {
  const busy = rows('sessions').filter((s) => s.state !== 'idle').sort((a, b) => a.since - b.since);
  if (busy.length === 0) return empty('All sessions are idle.');
  const now = clockOf(state.self.node)?.system_clock ?? Date.now();
  return [
    table(['for', 'state', 'node', 'session', 'user', 'statement'], busy.slice(0, ROWS_SHOWN).map(
      (s) => [duration(now - s.since), s.state, s.node, s.session, userOf(s), h('code', s.query)])),
    shownOf(ROWS_SHOWN, busy.length, 'session'),
  ];
}

export function slowStatements() {
  const slow = rows('slow_statements').toSorted((a, b) => b.duration - a.duration);
  if (slow.length === 0) return empty('No statement has taken 100 ms or more.');
  const took = (s) => [duration(s.duration),
    h('.meter', {style: `width: ${(80 * s.duration) / slow[0].duration}px`})];
  return [
    table(['took', 'started', 'node', 'user', 'statement'], slow.slice(0, ROWS_SHOWN).map(
      (s) => [took(s), clockTime(s.started), s.node, userOf(s), h('code', s.query)])),
    shownOf(ROWS_SHOWN, slow.length, 'statement'),
  ];
}
