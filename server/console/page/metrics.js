// Charts of the history, with a line for each node.
import {choice, pickOf, viewButton, whenLoaded} from './cards.js';
import {h} from './dom.js';
import {figuresOf} from './fetched.js';
import {nodeLink} from './links.js';
import {rows, state} from './state.js';
import {axisEnd, bytes, clockTime, colourOf, rate, seconds, showTip, sum} from './widgets.js';

const SPANS = {'5 min': 300, '15 min': 900, '1 h': 3600, '3 h': 10_800, '1 day': 86_400};
const TICKS_MS = [1, 3, 5, 15, 30, 60, 180, 360].map((minutes) => minutes * 60_000);

const total = (values) => sum(values, (value) => value);
const most = (values) => Math.max(...values);
const least = (values) => Math.min(...values);

// For each figure: its title, its format, and how the nodes' values make that of the cluster.
const CHARTS = {
  requests: ['SQL requests/s', rate, total],
  p99_seconds: ['Latency, p99', seconds, most],
  commits: ['Commits/s', rate, total],
  errors: ['Errors/s', rate, total],
  p50_seconds: ['Latency, median', seconds, most],
  aborts: ['Aborts/s', rate, total],
  lock_waits: ['Lock waits/s', rate, total],
  longest_lock_wait_seconds: ['Longest lock wait', seconds, most],
  oldest_transaction_seconds: ['Oldest transaction', seconds, most],
  connections: ['Connections', rate, total],
  cpu_cores: ['Busy cores', rate, total],
  memory_bytes: ['Memory', bytes, most],
  disk_free_bytes: ['Free disk', bytes, least],
  data_bytes: ['Data on disk', bytes, total],
  log_sync_p99_seconds: ['Log sync, p99', seconds, most],
  epsilon_seconds: ['Clock uncertainty', seconds, most],
  leaders: ['Leaders', rate, total],
  shards_missing_replicas: ['Shards missing a replica', rate, most],
  stream_lag_seconds: ['Stream lag', seconds, most],
};
const WORDS = new Map([[total, 'sum'], [most, 'max'], [least, 'min']]);

export const span = () => pickOf('span', 900);
export const spanChoice = () => choice('span', SPANS, span());
// The time that a picture covers. A young history is stretched to fill it.
const widthMs = ({now, frames}) => Math.max(60_000, now - (frames[0]?.time ?? now));
// Where a time lies in the picture of a history, from 0 to 1.
export const placeOfTime = (time, history) => 1 + (time - history.now) / widthMs(history);

// Returns the newest figures of a node, or undefined.
export const latestOf = (node) => (state.self.sees_everything
  ? figuresOf(20).value?.frames.at(-1)?.nodes.get(node) : undefined);

export function timeAxis(history) {
  const {now} = history;
  const every = TICKS_MS.find((ms) => ms * 6 >= widthMs(history));
  const last = now - ((now - new Date(now).getTimezoneOffset() * 60_000) % every);
  const ticks = Array.from({length: 7}, (_, i) => last - i * every)
    .filter((time) => Math.abs(placeOfTime(time, history) - 0.5) < 0.47);
  return h('.ticks', ticks.map((time) => h('small',
    {style: `left: ${100 * placeOfTime(time, history)}%`}, clockTime(time).slice(0, 5))));
}

// Returns the frame under the pointer, or undefined.
export function frameAt({currentTarget, clientX}, history) {
  const {frames, now} = history;
  const {left, width} = currentTarget.getBoundingClientRect();
  const time = now - (1 - (clientX - left) / width) * widthMs(history);
  return frames.findLast((frame) => frame.time <= time && time < frame.time + 2 * frame.step);
}

// The line breaks where the node gave no figures.
function lineOf(node, name, history, top) {
  const {frames} = history;
  let last = -Infinity;
  const points = frames.filter((frame) => frame.nodes.has(node)).map(({time, step, nodes}) => {
    const command = time - last > 2 * step ? 'M' : 'L';
    last = time;
    const [x, y] = [placeOfTime(time, history), 1 - nodes.get(node)[name] / top];
    return `${command}${(100 * x).toFixed(2)},${(100 * y).toFixed(1)}h0`;
  });
  return h('path', {d: points.join(''), style: colourOf(node)});
}

function historyChart(name, history, nodes) {
  const [title, format, combine] = CHARTS[name];
  const valuesOf = (frame) => nodes.flatMap((node) => frame.nodes.get(node)?.[name] ?? []);
  const top = axisEnd(Math.max(0, ...history.frames.flatMap(valuesOf)) || 1);
  const present = nodes.flatMap((node) => latestOf(node)?.[name] ?? []);
  function onpointermove(event) {
    const frame = frameAt(event, history);
    showTip(event, frame && [h('b', clockTime(frame.time)), nodes.map((node) => h('p',
      h('span.dot', {style: colourOf(node)}), ` node ${node}: `,
      frame.nodes.has(node) ? format(frame.nodes.get(node)[name]) : 'no answer'))]);
  }
  return h('section.card', {'data-key': name},
    h('.heading', h('h2', title), h('span', present.length > 0 && [
      nodes.length > 1 && h('small', `${WORDS.get(combine)} `), h('b', format(combine(present)))])),
    h('.plot', {onpointermove}, h('small', format(top)),
      h('svg.chart', {viewBox: '0 0 100 100', preserveAspectRatio: 'none'},
        nodes.map((node) => lineOf(node, name, history, top)))),
    timeAxis(history));
}

const allNodes = () => rows('nodes').map(({node}) => node);
const charts = (names, nodes) => whenLoaded(figuresOf(span()),
  (history) => h('.charts', names.map((name) => historyChart(name, history, nodes))));

export const mainCharts = () =>
  state.self.sees_everything && charts(Object.keys(CHARTS).slice(0, 4), allNodes());

export const metrics = (nodes = allNodes()) => [
  h('.controls', spanChoice(),
    nodes.map((node) => h('span', h('span.dot', {style: colourOf(node)}), ' ', nodeLink(node))),
    viewButton('isochron.metrics_history')),
  charts(Object.keys(CHARTS), nodes),
];
