// The headline with the cluster's problems, and a card for each node.
import {h} from './dom.js';
import {nodeButtons} from './experiments.js';
import {failedJobs} from './jobs.js';
import {addressOf} from './links.js';
import {latestOf} from './metrics.js';
import {clockOf, consoleOf, isLiar, isTimeSafe, rows, state} from './state.js';
import {bytes, colourOf, count, duration, plural, rate, seconds, sum} from './widgets.js';

// A lock wait or a prepared transaction of this age is worth a look.
const STUCK_MS = 2000;
// So are these, as in the alert rules for Prometheus.
const DISK_FREE_MIN = 0.15;
const MEMORY_MAX = 0.9;
const TRANSACTION_SECONDS_MAX = 1800;
const STREAM_LAG_SECONDS_MAX = 300;

// Returns the node's state as a badge and, if something is wrong, as a sentence.
function conditionOf({node, live, drained}) {
  const clock = clockOf(node);
  const cut = Math.ceil(state.self.faults[node]?.cut_for / 1000);
  if (cut > 0) return {badge: `cut off for ${cut} s`, problem: `Node ${node} is cut off`};
  if (!live) return {badge: 'silent', problem: `Node ${node} does not answer`};
  if (isLiar(node)) return {badge: 'clock lies', problem: `The clock of node ${node} lies`};
  if (clock && !isTimeSafe(clock)) {
    return {badge: clock.state, problem: `The clock of node ${node} is ${clock.state}`};
  }
  return {badge: drained ? 'drained' : 'live'};
}

const warning = (text, ...page) => h('a.badge.warn', {href: addressOf(...page)}, text);

function warningsOfFigures() {
  const all = rows('nodes').flatMap(({node}) => (latestOf(node) ? {node, ...latestOf(node)} : []));
  const [missing, oldest, lag] =
    ['shards_missing_replicas', 'oldest_transaction_seconds', 'stream_lag_seconds']
      .map((name) => Math.max(...all.map((figures) => figures[name])));
  return [
    all.filter((f) => f.disk_free_bytes < DISK_FREE_MIN * f.disk_size_bytes).map((f) =>
      warning(`node ${f.node} has ${bytes(f.disk_free_bytes)} of disk left`, 'node', f.node)),
    all.filter((f) => f.memory_bytes > MEMORY_MAX * f.memory_limit_bytes).map((f) =>
      warning(`node ${f.node} is short of memory`, 'node', f.node)),
    missing > 0 && warning(`${plural(missing, 'shard')} missing a replica`, 'metrics'),
    oldest > TRANSACTION_SECONDS_MAX && warning(`a transaction of ${seconds(oldest)}`, 'activity'),
    lag > STREAM_LAG_SECONDS_MAX && warning(`a stream lags by ${seconds(lag)}`, 'jobs'),
  ];
}

function warnings() {
  const waits = rows('lock_waits').filter((wait) => wait.since > STUCK_MS);
  const prepared = rows('transactions').filter((t) => t.state === 'prepared' && t.age > STUCK_MS);
  const link = (text) => warning(text, 'activity');
  const failed = state.self.sees_everything && !state.self.not_ready && failedJobs().value?.length;
  return [
    warningsOfFigures(),
    failed > 0 && warning(plural(failed, 'failed job'), 'jobs'),
    waits.length > 0 && link(plural(waits.length, 'long lock wait')),
    prepared.length > 0 && link(plural(prepared.length, 'old prepared transaction')),
  ];
}

function unreachable() {
  const {failure, self} = state;
  const headline = (text) => h('h1', h('span.dot.bad'), text);
  if (failure.status) return [headline('The node refuses this page'), h('p', failure.message)];
  const others = Object.keys(self?.consoles ?? {})
    .filter((node) => Number(node) !== self.node && self.consoles[node]);
  return [
    headline('This node does not answer'),
    h('p.muted', 'The page keeps trying. ',
      others.map((node) => h('a', {href: consoleOf(node)}, `Open node ${node}`))),
  ];
}

export function health() {
  if (state.failure) return unreachable();
  const shards = rows('shards');
  const leaderless = shards.filter((shard) => shard.leader === null).length;
  const [first, ...more] = [
    ...rows('nodes').map((node) => conditionOf(node).problem),
    leaderless > 0 && `${plural(leaderless, 'shard')} without a leader`,
    state.self.not_ready && `This node is not ready: ${state.self.not_ready}`,
  ].filter(Boolean);
  const tone = leaderless > 0 || state.self.not_ready ? 'bad' : first ? 'warn' : 'good';
  const figures = rows('nodes').map(({node}) => latestOf(node)).filter(Boolean);
  const facts = [
    plural(rows('nodes').length, 'node'),
    ...(state.self.sees_everything ? [
      plural(shards.length, 'shard'),
      bytes(sum(shards, (shard) => shard.bytes)),
      `${figures.length ? count(sum(figures, (one) => one.requests ?? 0)) : '–'} SQL requests/s`,
    ] : ['shards and activity are shown to members of pg_monitor']),
  ];
  const fine = state.self.sees_everything ? 'All shards are serving' : 'All nodes are up';
  const open = state.self.enforces_rights ? [] : ['every role may do everything'];
  return [
    h('h1', h(`span.dot.${tone}`), first ?? fine),
    h('p.muted', [...(more.length > 0 ? more : facts), ...open].join(' · '), ' ', warnings()),
  ];
}

export function nodeCards() {
  const figure = (value, name) => h('div', h('b', value), h('small', name));
  return rows('nodes').map((node) => {
    const {badge, problem} = conditionOf(node);
    const use = latestOf(node.node);
    const title = `SQL at ${node.sql_address}, started ${duration(Date.now() - node.started)} ago`;
    return h(`section.card.${problem ? 'down' : ''}`, {'data-key': node.node},
      h('.heading', {title},
        h('span.dot', {style: colourOf(node.node)}),
        h('h2', h('a', {href: addressOf('node', node.node)}, `Node ${node.node}`)),
        h('small', node.zone && `zone ${node.zone}`),
        h(`span.badge.${problem ? 'bad' : 'good'}`, badge)),
      h('.figures',
        figure(count(node.leads), 'leaders'),
        figure(count(node.replicas), 'replicas'),
        node.live
          ? figure(use ? count(use.requests) : '–', 'SQL requests/s')
          : figure(count(node.suspicion), 'suspicion')),
      use && h('p.use', h('small', `${rate(use.cpu_cores)} cores · `,
        `${bytes(use.memory_bytes)} of memory · ${bytes(use.disk_free_bytes)} of disk free`)),
      state.self.experiments && nodeButtons(node.node));
  });
}
