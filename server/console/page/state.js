// The page's knowledge of the cluster, and the polls that refresh it.
import {call} from './api.js';
import {HISTORY_MS} from './widgets.js';

const POLL_TIMEOUT_MS = 8000;

export const state = {
  self: null, // The reply of the action `node`.
  failure: null, // The error of the last poll.
  views: {}, // The rows of each view; null if the node cannot read it.
  epsilons: new Map(), // The recent samples of each node.
};

export const rows = (view) => state.views[view] ?? [];
export const clockOf = (node) => rows('truetime').find((clock) => clock.node === node);
export const isLiar = (node) => rows('truetime').some((clock) => clock.liars?.includes(node));
export const isTimeSafe = (clock) => ['synchronised', 'holdover'].includes(clock.state);
export const isBounded = (clock) => clock.state !== 'waiting';
export const consoleOf = (node) => `${location.protocol}//${state.self.consoles[node]}/`;

function remember(history, node, value) {
  const time = Date.now();
  const recent = (history.get(node) ?? []).filter((sample) => time - sample.time < HISTORY_MS);
  history.set(node, [...recent, {time, value}]);
}

// A waiting transaction repeats its request every few seconds, and the view times only the last.
function extendWaits(waits) {
  const nameOf = (wait) => `${wait.waiter} ${wait.holder}`;
  const starts = new Map(rows('lock_waits').map((wait) => [nameOf(wait), wait.start]));
  for (const wait of waits) {
    wait.start = starts.get(nameOf(wait)) ?? Date.now() - wait.since;
    wait.since = Date.now() - wait.start;
  }
}

async function readViews(...names) {
  const views = await call('views', {names}, POLL_TIMEOUT_MS);
  extendWaits(views.lock_waits ?? []);
  for (const session of views.sessions ?? []) {
    const clock = views.truetime?.find(({node}) => node === session.node);
    session.age = (clock?.system_clock ?? Date.now()) - session.since;
  }
  Object.assign(state.views, views);
  for (const clock of views.truetime?.filter(isBounded) ?? []) {
    remember(state.epsilons, clock.node, clock.epsilon);
  }
}

// An origin never changes, and reading them all in each poll would load the first shard.
function lacksOrigins() {
  const known = new Set(rows('shard_origins').map(({shard}) => shard));
  return known.size === 0 || rows('shards').some(({shard}) => !known.has(shard));
}

// Calls `changed` after each poll. A hidden tab polls once a minute, which keeps its login alive.
export function watch(changed) {
  async function repeat(pauseMs, poll) {
    for (let last = 0; ; await new Promise((wake) => setTimeout(wake, pauseMs))) {
      if (document.hidden && Date.now() - last < 60_000) continue;
      last = Date.now();
      state.failure = await poll().then(() => null, (error) => error);
      changed();
    }
  }
  repeat(500, async () => {
    [state.self] = await Promise.all([call('node', {}, POLL_TIMEOUT_MS), readViews('truetime')]);
  });
  repeat(1000, () => readViews('nodes', 'shards',
    ...(rows('truetime').some((clock) => clock.source === 'cluster') ? ['cluster_time'] : []),
    ...(rows('nodes').some((node) => node.region) ? ['round_trips'] : [])));
  repeat(1500, () => readViews('lock_waits', 'transactions',
    ...(lacksOrigins() ? ['shard_origins'] : []),
    ...(/^#(activity|node|transaction)/.test(location.hash)
      ? ['sessions', 'slow_statements', 'truetime'] : ['operations'])));
}
