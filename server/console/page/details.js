// The pages of one node, one shard and one transaction.
import {endButton, lockWaits, sessions} from './activity.js';
import {card, facts, list, numeric, viewButton, whenLoaded} from './cards.js';
import {h} from './dom.js';
import {literal, query} from './fetched.js';
import {heatMap} from './heat.js';
import {joined, nodeLink, runLink, shardLink, tableLink, tablesIn} from './links.js';
import {metrics} from './metrics.js';
import {originOf} from './origins.js';
import {operations, shardList} from './shards.js';
import {consoleOf, rows, state} from './state.js';
import {bytes, count, dateTime, duration, empty, rate, seconds} from './widgets.js';

export function nodePage(id) {
  const node = rows('nodes').find((row) => row.node === Number(id));
  if (!node) return empty('There is no such node.');
  return [
    card(`Node ${node.node}`,
      state.self.consoles[node.node] && h('a', {href: consoleOf(node.node)}, 'Open its console'),
      facts({
        state: node.live ? 'live' : h('span.bad', 'silent'), release: node.version,
        zone: node.zone || null, started: dateTime(node.started), SQL: node.sql_address,
        leaders: count(node.leads), replicas: count(node.replicas),
        'shard requests/s': rate(node.requests),
      })),
    metrics([node.node]),
    card('Busy sessions', null, sessions((session) => session.node === node.node)),
    card('Shards that it leads', null, shardList((shard) => shard.leader === node.node)),
  ];
}

function replicasOf(shard) {
  const groups = query('SELECT node, role, applied, held_back_by, extract(epoch FROM ' +
    `safe_time_lag) AS lag FROM isochron.groups WHERE shard = ${shard.shard}`, 3000);
  return whenLoaded(groups, (found) => list('replicas',
    shard.nodes.map((node) => found.find((row) => row.node === node) ?? {node}), [
      ['node', (row) => nodeLink(row.node)],
      ['role', (row) => row.role ?? h('span.bad', 'missing')],
      ['kind', ({node}) => (shard.witnesses.includes(node) && 'witness') ||
        (shard.read_only.includes(node) ? 'read-only' : 'voter')],
      numeric('applied', (row) => row.applied),
      numeric('safe time lags by', (row) => row.lag, seconds),
      ['held back by', (row) => row.held_back_by],
    ], {}));
}

export function shardPage(id) {
  const shard = rows('shards').find((row) => row.shard === Number(id));
  if (!shard) return empty('There is no such shard. It may have been merged into its neighbour.');
  const isOwn = (row) => row.shard === shard.shard;
  const tables = tablesIn(shard.shard);
  return [
    card(`Shard ${shard.shard}`, null, h('code.text', `${shard.start_key} to ${shard.end_key}`),
      facts(shard.leader === null ? {leader: h('span.bad', 'none')} : {
        leader: nodeLink(shard.leader), size: bytes(shard.bytes),
        'shard requests/s': rate(shard.requests),
      }),
      originOf(shard.shard),
      shard.not_split && h('p.warn', `It is not split: ${shard.not_split}`),
      tables.length > 0 && h('p.muted', 'Tables, the busiest first: ',
        joined(tables.map(tableLink)))),
    heatMap((other) => other === shard.shard),
    h('.columns', card('Replicas', viewButton('isochron.groups'), replicasOf(shard)),
      card('Shard master', null, operations(isOwn))),
    card('Lock waits', null, lockWaits(isOwn)),
  ];
}

export function transactionPage(id) {
  const known = rows('transactions').find((row) => row.transaction === id);
  if (!known) return empty('The transaction holds no locks. It may have ended.');
  const session = rows('sessions').find((row) => row.transaction === id);
  const locks = query(`SELECT * FROM isochron.locks WHERE transaction = ${literal(id)}`, 3000);
  return [
    card(`Transaction ${id}`, known.session && endButton(known), runLink(known.query), facts({
      state: known.state, age: duration(known.age), gateway: nodeLink(known.node),
      session: known.session, user: session?.user_name, client: session?.client_address,
      application: session?.application_name || null,
    })),
    card('Lock waits', null, lockWaits((wait) => [wait.holder, wait.waiter].includes(id))),
    card('Locks', viewButton('isochron.locks'), whenLoaded(locks, (all) => list('locks', all, [
      ['key', (lock) => h('code', lock.key)],
      ['shard', (lock) => shardLink(lock.shard)],
      ['mode', (lock) => [lock.mode, !lock.granted && h('span.warn', ' (waiting)')]],
    ], {none: 'It has no locks.'}))),
  ];
}
