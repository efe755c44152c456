// Why each shard was made: the list of splits, and the origin of one shard.
import {h} from './dom.js';
import {link} from './links.js';
import {rows, state} from './state.js';
import {dateTime, empty, shownOf} from './widgets.js';

const SPLITS_SHOWN = 6;

const CAUSES = new Map([
  ['load', 'for load'], ['size', 'for size'], ['settings', 'for settings'], ['join', 'for a join'],
  [null, 'for a cause that was not recorded'],
]);

const isSplit = (origin) => origin.cause !== 'founding';
const shardNumber = (shard) => link(shard, 'shard', shard);

function describe(origin) {
  if (!isSplit(origin)) return h('p.muted', `No split made it: ${origin.reason}.`);
  const percent = Math.round(100 * origin.share_cut);
  const cut = origin.share_cut !== null && `cuts ${percent} % of the load`;
  return h('.operation', {'data-key': origin.shard},
    h('small', origin.ordered !== null && dateTime(origin.ordered)),
    h('p', 'Shard ', shardNumber(origin.shard), ' was split off ',
      origin.parent !== null && ['shard ', shardNumber(origin.parent), ' '],
      h('b', CAUSES.get(origin.cause) ?? origin.cause)),
    h('small', [`at ${origin.split_key}`, cut, origin.reason].filter(Boolean).join(' · ')));
}

export function originOf(shard) {
  const origin = rows('shard_origins').find((row) => row.shard === shard);
  return origin && describe(origin);
}

export function splits() {
  if (state.views.shard_origins === null) return empty('The master’s shard does not answer.');
  if (!state.views.shard_origins) return empty('Loading…');
  const present = new Set(rows('shards').map(({shard}) => shard));
  const all = rows('shard_origins').filter((origin) => isSplit(origin) && present.has(origin.shard))
    .toSorted((a, b) => b.shard - a.shard);
  if (all.length === 0) return empty('No shard comes from a split.');
  return [all.slice(0, SPLITS_SHOWN).map(describe), shownOf(SPLITS_SHOWN, all.length, 'split')];
}
