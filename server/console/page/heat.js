// The heat map: keys from top to bottom with a row for each shard, and time from left to right.
import {card, choice, pickOf, whenLoaded} from './cards.js';
import {$, h} from './dom.js';
import {heatOf} from './fetched.js';
import {addressOf, contentOf, link, tablesIn} from './links.js';
import {frameAt, placeOfTime, span, spanChoice, timeAxis} from './metrics.js';
import {rows} from './state.js';
import {clockTime, empty, plural, rate, showTip} from './widgets.js';

const WIDTH = 1440;
const HEIGHT_MAX = 620;
const ROW_HEIGHT_MAX = 40;
const LABEL_HEIGHT = 16;
const RAMP = [[16, 22, 44], [58, 42, 122], [160, 52, 122], [238, 112, 62], [253, 236, 150]];
// The scale reaches at least this level, so that an idle cluster looks cold.
const TOP_LEVEL_MIN = 20;

// history_json.h describes the levels.
const levelAt = (shades, row) => shades.charCodeAt(row) - 40;
const rateOf = (level) => (2 ** (level / 4) - 1) / 4;

// `share` is from 0 to 1.
function heatColour(share) {
  const place = share * (RAMP.length - 1);
  const low = Math.min(Math.floor(place), RAMP.length - 2);
  const mix = (from, i) => Math.round(from + (RAMP[low + 1][i] - from) * (place - low));
  return `rgb(${RAMP[low].map(mix)})`;
}

// Where shards must share a line of pixels, it shows the hottest of them.
const hottestOf = (shards, shades) => shards.reduce(
  (best, shard) => (levelAt(shades, shard.row) > levelAt(shades, best.row) ? shard : best));

function paint(canvas, history, lines, kind, top) {
  const context = canvas.getContext('2d');
  const colours = Array.from({length: top + 1}, (_, level) => heatColour(level / top));
  context.clearRect(0, 0, WIDTH, lines.length);
  for (const frame of history.frames) {
    const [left, right] = [frame.time, frame.time + frame.step]
      .map((time) => Math.round(WIDTH * placeOfTime(time, history)));
    lines.forEach((shards, y) => {
      context.fillStyle = colours[levelAt(frame[kind], hottestOf(shards, frame[kind]).row)];
      context.fillRect(left, y, right - left, 1);
    });
  }
}

// Groups the neighbours that hold the same tables.
function runsOf(shards) {
  const runs = [];
  for (const shard of shards) {
    if (runs.at(-1)?.name !== contentOf(shard)) runs.push({name: contentOf(shard), own: []});
    runs.at(-1).own.push(shard);
  }
  return runs;
}

// Repeats the shards of a small table, so that it stays visible beside one with hundreds.
function withSmallTablesStretched(shards) {
  const runs = runsOf(shards);
  const rowsMin = shards.length / Math.max(25, 2 * runs.length);
  return runs.flatMap(({own}) =>
    own.flatMap((shard) => Array(Math.ceil(rowsMin / own.length)).fill(shard)));
}

// Names each run, and keys within a long one.
function labels(shards, height) {
  return h('.bands', runsOf(shards).map(({name, own}) => {
    const room = (height * own.length) / shards.length;
    const [table, other] = tablesIn(own[0].shard);
    const target = table && !other ? ['table', table.relid] : ['shard', own[0].shard];
    const every = Math.ceil((4 * LABEL_HEIGHT * own.length) / room);
    const key = (shard, i) => i > 0 && i % every === 0 && own.length - i > every / 3 &&
      h('small.clip', {style: `top: ${(100 * i) / own.length}%`},
        shard.start_key.match(/\(.*/s)?.[0]);
    return h('div', {style: `height: ${room}px`, title: name},
      room >= LABEL_HEIGHT && [h('.clip', link(name, ...target)), own.map(key)]);
  }));
}

function picture(history, wanted, kind) {
  const known = new Map(rows('shards').map((shard) => [shard.shard, shard]));
  const shards = withSmallTablesStretched(history.shards.flatMap((id, row) =>
    (known.has(id) && wanted(id) ? {...known.get(id), row} : [])));
  if (shards.length === 0 || history.frames.length === 0) return empty('There is no sample yet.');
  const perLine = Math.ceil(shards.length / HEIGHT_MAX);
  const lines = [...Map.groupBy(shards, (_, i) => Math.floor(i / perLine)).values()];
  const height = Math.min(HEIGHT_MAX, lines.length * ROW_HEIGHT_MAX);
  const top = Math.max(TOP_LEVEL_MIN,
    ...history.frames.map((frame) => levelAt(frame[kind], hottestOf(shards, frame[kind]).row)));
  const content = [history.now, span(), kind, shards[0].shard, shards.length].join();
  queueMicrotask(() => {
    const canvas = $('.heat canvas');
    if (!canvas || canvas.content === content) return;
    paint(Object.assign(canvas, {content}), history, lines, kind, top);
  });
  function cellAt(event) {
    const frame = frameAt(event, history);
    const line = lines[Math.floor((lines.length * event.offsetY) / height)] ?? lines.at(-1);
    return {frame, shard: frame ? hottestOf(line, frame[kind]) : line[0]};
  }
  function onpointermove(event) {
    const {frame, shard} = cellAt(event);
    const value = frame && rate(rateOf(levelAt(frame[kind], shard.row)));
    showTip(event, [h('b', `Shard ${shard.shard}`),
      h('p', `${shard.start_key} to ${shard.end_key}`),
      frame && h('p', `${clockTime(frame.time)}: about ${value} shard ${kind}/s`)]);
  }
  const onclick = (event) => location.assign(addressOf('shard', cellAt(event).shard.shard));
  const swatch = (share) => h('small', h('span.dot', {style: `color: ${heatColour(share)}`}),
    rate(rateOf(share * top)));
  return h('.heat', labels(shards, height),
    h('canvas', {
      width: WIDTH, height: lines.length, style: `height: ${height}px`, onpointermove, onclick,
      role: 'img', 'aria-label': `The ${kind} of each shard over time`,
    }),
    h('small', plural(new Set(shards).size, 'shard')), timeAxis(history),
    h('span'),
    h('.legend', [0, 0.25, 0.5, 0.75, 1].map(swatch),
      h('small', `shard ${kind}/s, on a logarithmic scale`)));
}

// `wanted` says whether to show a shard, given its number.
export function heatMap(wanted = () => true, title = 'Heat over keys and time') {
  const kind = pickOf('heat', 'requests');
  return card(title,
    [choice('heat', {Requests: 'requests', Writes: 'writes'}, kind), spanChoice()],
    whenLoaded(heatOf(span()), (history) => picture(history, wanted, kind)));
}
