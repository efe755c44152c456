// Draws the rows of isochron.timeline, with a lane for the gateway and one for each shard.
import {card} from './cards.js';
import {h} from './dom.js';
import {shardLink} from './links.js';
import {axis, duration, empty, sum} from './widgets.js';

const HIDDEN = 'hidden commit wait';
// The first word that a step's name contains gives its colour.
const COLOURS = [
  ['commit wait', 'amber'], ['lock wait', 'bad'], ['replication', 'blue'], ['prepare', 'violet'],
  ['lock', 'pink'], ['read', 'accent'], ['appl', 'lime'], ['session', 'faint'], ['', 'muted'],
];

const colourOf = (name) => `color: var(--${COLOURS.find(([word]) => name.includes(word))[1]});`;
const lengthOf = (steps) => sum(steps, (step) => step.length);

// The whole commit wait starts with replication. Only the part that outlasts it adds latency.
function splitCommitWait(steps) {
  const exposed = lengthOf(steps.filter((step) => step.name === 'commit wait'));
  return steps.map((step) => {
    if (step.name === 'commit wait') return {...step, name: 'exposed commit wait'};
    if (step.name !== 'whole commit wait') return step;
    return {...step, name: HIDDEN, length: Math.max(0, step.length - exposed)};
  });
}

function lane(shard, steps, total) {
  const bars = steps.map(({name, begin, length, detail, crossed}) =>
    h(`.step.${name === HIDDEN ? 'beside' : ''}.${crossed ? 'crossed' : ''}`, {
      title: `${name}: ${duration(length)}\n${detail ?? ''}`,
      style: `left: ${(100 * begin) / total}%; width: ${(100 * length) / total}%;` + colourOf(name),
    }));
  return h('.lane', h('span', shard === null ? 'gateway' : shardLink(shard)), h('.track', bars),
    h('small', duration(lengthOf(steps.filter((step) => step.name !== HIDDEN)))));
}

function crossings(steps) {
  const trips = Map.groupBy(steps.filter((step) => step.crossed),
    ({name, shard, crossed}) => `${crossed}, for ${name} at shard ${shard}`);
  return [...trips].map(([trip, same]) =>
    h('p', h('small', `Crossed from ${trip}: `, h('b', duration(lengthOf(same))))));
}

export function timeline(rows, title = 'Where the transaction spent its time') {
  const steps = splitCommitWait(rows
    .filter(([name]) => name !== "leader's disk") // It is a part of replication.
    .map(([name, shard, begin, length, , detail, crossed]) =>
      ({name, shard, begin: +begin, length: +length, detail, crossed})));
  const total = steps.reduce((end, step) => Math.max(end, step.begin + step.length), 0);
  const lanes = [...Map.groupBy(steps, (step) => step.shard)].sort(([a], [b]) => a - b);
  const legend = [...Map.groupBy(steps, (step) => step.name)].map(([name, same]) => h('small',
    h(`span.dot.${name === HIDDEN ? 'beside' : ''}`, {style: colourOf(name)}),
    `${name} `, h('b', duration(lengthOf(same)))));
  return h('section.card.timeline',
    h('.heading', h('h2', title), h('b', duration(total))),
    lanes.map(([shard, own]) => lane(shard, own, total)),
    h('.lane', h('span'), axis('0', duration(total / 2), duration(total))),
    h('.legend', legend),
    crossings(steps),
    steps.filter((step) => step.detail).map(({shard, detail}) =>
      h('p', h('small', shard ? `shard ${shard}: ${detail}` : detail))));
}

// Draws the column `timeline` of isochron.statements or isochron.transaction_shapes.
export function sampledTimeline(steps, title) {
  if (steps) {
    return timeline(
      steps.map((s) => [s.step, s.shard, s.began_ms, s.lasted_ms, s.beside, s.detail]), title);
  }
  return card('Timeline', null,
    empty('None was recorded. Only a read-write transaction that commits has a timeline.'));
}
