// The map of shards over nodes, and the shard master's operations.
import {list, numeric} from './cards.js';
import {$, h} from './dom.js';
import {addButton, splitButton} from './experiments.js';
import {addressOf, contentOf, link, nodeLink, shardLink} from './links.js';
import {rows, state} from './state.js';
import {bytes, clockTime, colourOf, count, empty, rate, shownOf} from './widgets.js';

// With more shards than this, all become tiles, and only the busiest few get a row.
const ROWS_MAX = 20;
const ROWS_BELOW_TILES = 6;
const OPERATIONS_SHOWN = 6;

let firstSeen = null; // The shards of the first poll. Later ones light up when they appear.

// Keys arrive as names, which do not sort. Each shard's end is the start of the next one.
function inKeyOrder(shards) {
  const byStart = new Map(shards.map((shard) => [shard.start_key, shard]));
  const ordered = new Set();
  for (let shard of [byStart.get('the first key'), ...shards]) {
    for (; shard && !ordered.has(shard); shard = byStart.get(shard.end_key)) ordered.add(shard);
  }
  return [...ordered];
}

// Describes the range by its bounds inside tables, such as "(1000) to (2000)".
function rangeOf(shard) {
  const [from, to] = [shard.start_key, shard.end_key].map((key) => key.match(/\(.*/s)?.[0]);
  if (from && to) return `${from} to ${to}`;
  return from ? `from ${from}` : to && `below ${to}`;
}

function placeOf(node) {
  const nodes = rows('nodes');
  return (100 * (nodes.findIndex((row) => row.node === node) + 0.5)) / nodes.length;
}

function dotOf(shard, node) {
  if (shard.witnesses.includes(node)) return 'span.dot.hollow.witness';
  return shard.read_only.includes(node) ? 'span.dot.hollow.read-only' : 'span.dot.hollow';
}

function replicas(shard) {
  const members = rows('nodes').filter(({node}) => shard.nodes.includes(node));
  const [first, last] = [members[0], members.at(-1)].map((member) => placeOf(member?.node));
  return h('.track',
    h('.link', {style: `left: ${first}%; width: ${last - first}%`}),
    members.map(({node, live}) => h(live ? dotOf(shard, node) : 'b.bad',
      {style: `left: ${placeOf(node)}%; ${live ? colourOf(node) : ''}`}, !live && '✕')),
    shard.leader !== null && h('span.dot.leader', {
      'data-key': 'leader',
      title: `Node ${shard.leader} leads`,
      style: `left: ${placeOf(shard.leader)}%; ${colourOf(shard.leader)}`,
    }));
}

function shardRow(shard, busiest) {
  const facts = [rangeOf(shard), shard.bytes && bytes(shard.bytes), shard.not_split]
    .filter(Boolean);
  return h(`.shard.${firstSeen.has(shard.shard) ? '' : 'new'}`, {'data-key': shard.shard},
    h('small', link(shard.shard, 'shard', shard.shard)),
    h('div', {title: `${shard.start_key} to ${shard.end_key}\n${shard.not_split ?? ''}`},
      h(shard.tables ? 'b.clip' : '.clip.muted',
        h('a.plain', {href: addressOf('shard', shard.shard)}, contentOf(shard))),
      shard.leader === null
        ? h('small.clip.bad', 'no leader')
        : h('small.clip', facts.join(' · '))),
    replicas(shard),
    h('.load', h('small', count(shard.requests)),
      h('.meter', {style: `width: ${(100 * Math.round(shard.requests)) / busiest}%`})),
    state.self.experiments && splitButton(shard.tables));
}

function tiles(shards, busiest) {
  const colour = (shard) => 'color-mix(in srgb, var(--inset), var(--accent) ' +
    `${Math.round(100 * Math.sqrt(shard.requests / busiest))}%)`;
  const tile = (shard) => h(`a.tile.${shard.leader === null ? 'bad' : ''}`, {
    href: addressOf('shard', shard.shard),
    title: `Shard ${shard.shard}: ${shard.start_key} to ${shard.end_key}`,
    style: shard.leader === null ? '' : `background: ${colour(shard)}`,
  });
  return h('.tiles', [...Map.groupBy(shards, contentOf)].map(([name, own]) =>
    h('div', h('small.clip', name), h('div', own.map(tile)))));
}

export const shardList = (wanted) => list('shards', rows('shards').filter(wanted), [
  ['shard', (shard) => shardLink(shard.shard)],
  ['keys', (shard) => [contentOf(shard), ' ', h('small', rangeOf(shard))]],
  ['leader', (shard) => nodeLink(shard.leader) ?? h('span.bad', 'none')],
  numeric('size', (shard) => shard.bytes, bytes),
  numeric('shard requests/s', (shard) => shard.requests, rate),
], {sortBy: 'shard requests/s', none: 'There is no such shard.'});

export function shardMap() {
  firstSeen ??= new Set(rows('shards').map((shard) => shard.shard));
  const filter = $('#filter').value.trim();
  const shards = inKeyOrder(rows('shards'))
    .filter((shard) => shard.tables.includes(filter) || String(shard.shard) === filter);
  // If not all fit, those without a leader and the busiest ones are shown.
  const weight = (shard) => shard.requests ?? Number.MAX_VALUE;
  const many = shards.length > ROWS_MAX;
  const chosen = many
    ? shards.toSorted((a, b) => weight(b) - weight(a)).slice(0, ROWS_BELOW_TILES) : shards;
  const busiest = Math.max(50, ...shards.map((shard) => shard.requests));
  const names = rows('nodes').map(({node}) => h('small', {style: `left: ${placeOf(node)}%`},
    rows('nodes').length <= 5 && h('span.word', 'node '), node));
  return [
    many && tiles(shards, busiest),
    h('.shard', h('small', '#'), h('small', many ? 'the busiest' : 'keys'), h('.track', names),
      h('small.load', 'shard requests/s'), state.self.experiments && splitButton('')),
    chosen.map((shard) => shardRow(shard, busiest)),
    h('.legend',
      h('small', h('span.dot'), 'leader'),
      h('small', h('span.dot.hollow'), 'follower'),
      h('small', h('span.dot.hollow.witness'), 'witness'),
      h('small', h('span.dot.hollow.read-only'), 'read-only'),
      h('small', '✕ silent'),
      state.self.experiments && addButton()),
  ];
}

export function operations(wanted = Boolean) {
  if (state.views.operations === null) return empty('The master’s shard does not answer.');
  const all = rows('operations').filter(wanted).toSorted((a, b) => b.began - a.began);
  if (all.length === 0) return empty('Nothing has had to move yet.');
  return [
    all.slice(0, OPERATIONS_SHOWN).map((operation) => h('.operation',
      h('small', clockTime(operation.began)),
      h('p', h('a.plain', {href: addressOf('shard', operation.shard)}, operation.what)),
      h('small', operation.state !== 'done' && h('span.warn', `${operation.state} · `),
        operation.reason))),
    shownOf(OPERATIONS_SHOWN, all.length, 'operation'),
  ];
}
