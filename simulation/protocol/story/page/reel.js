// Reel: cuts the film of a story into steps, and knows the state of the cluster at any time.

// How long a lost message is drawn, in seconds, if no message of the film arrives.
const LOST_FLIGHT = 0.005;

export const nodeOf = lane => Number(/^node (\d+)$/.exec(lane)?.[1] ?? 0);
export const travels = event => event.lost || event.arrives !== undefined;
export const seconds = time => time.toFixed(4);
export const distinct = list => [...new Set(list)];

// Returns the last sight of each subject at `time`, by the key that `keyOf` gives it.
function latest(sights, time, shard, keyOf = sight => sight.node) {
  const found = new Map();
  for (const sight of sights) {
    if (sight.time <= time && sight.shard === shard) found.set(keyOf(sight), sight);
  }
  return found;
}

// A step is a sentence, a note, the departure of like messages, or the end of one message's way.
function cut(events, endOf) {
  const steps = [];
  const ends = [];
  for (const event of events) {
    const last = steps.at(-1);
    const same = key => last.event[key] === event[key];
    if (last?.phase === 'sent' && ['time', 'from', 'label', 'detail', 'shard'].every(same)) {
      last.events.push(event);
    } else {
      const phase = travels(event) ? 'sent' : event.kind;
      steps.push({ time: event.time, phase, event, events: [event] });
    }
    if (!travels(event)) continue;
    const phase = event.lost ? 'lost' : 'arrived';
    ends.push({ time: endOf(event), phase, event, events: [event] });
  }
  // The sort is stable, so an arrival precedes all that it causes.
  return [...ends, ...steps].sort((a, b) => a.time - b.time);
}

export class Reel {
  // `filter` says whether the steps include Paxos messages and routine, and may name one shard.
  constructor(story, filter) {
    this.story = story;
    const delays = story.events.filter(e => e.arrives).map(e => e.arrives - e.time);
    this.usualDelay = delays.sort((a, b) => a - b)[delays.length >> 1] ?? LOST_FLIGHT;
    this.events = story.events.filter(event => (filter.routine || !event.routine) &&
      (filter.paxos || event.kind !== 'paxos') &&
      (!filter.shard || !event.shard || event.shard === filter.shard));
    const lanes = distinct(story.events.flatMap(event => [event.from, event.to])).filter(Boolean);
    this.clients = lanes.filter(lane => !nodeOf(lane));
    this.nodes = distinct([...story.nodes.map(sight => sight.node), ...lanes.map(nodeOf)])
      .filter(Boolean).sort((a, b) => a - b);
    this.shards = distinct(story.replicas.map(sight => sight.shard)).sort((a, b) => a - b);
    this.lease = story.replicas.reduce((most, r) => {
      const ahead = latest(story.clocks, r.time, 0).get(r.node)?.latest ?? 0;
      return Math.max(most, r.voteEnd - r.time - ahead);
    }, 1);
    this.steps = cut(this.events, event => this.endOf(event));
    this.frame();
    let shard = filter.shard || (this.events.find(event => event.shard)?.shard ?? this.shards[0]);
    let sentence;
    for (const step of this.steps) {
      step.shard = shard = step.event.shard || shard;
      step.sentence = sentence = step.event.kind === 'sentence' ? step.event.label : sentence;
    }
  }

  // Adds the verdict, and an opening if the story is no play.
  frame() {
    const { events, sentences } = this.story;
    const begin = events[0]?.time ?? 0;
    const end = Math.max(this.steps.at(-1)?.time ?? 0, events.at(-1)?.time ?? 0);
    const say = (time, phase, label) =>
      ({ time, phase, event: { kind: 'sentence', label }, events: [] });
    const first = this.steps.findIndex(step => step.phase === 'sentence');
    const opening = first >= 0 ? this.steps.splice(first, 1)[0] : say(begin, 'sentence',
      `This is the run from ${seconds(begin)} s to ${seconds(end)} s. Its story is below.`);
    this.steps = [opening, ...this.steps, say(end, 'verdict', sentences.at(-1))];
  }

  endOf(event) {
    return event.arrives ?? event.time + (event.lost ? this.usualDelay * 0.6 : 0);
  }

  // `position` counts steps, and may lie between two.
  timeAt(position) {
    const [from, to] = [Math.floor, Math.ceil].map(round => this.steps[round(position)].time);
    return from + (to - from) * (position % 1);
  }

  stateAt(time, shard) {
    const { nodes, clocks, replicas, slots } = this.story;
    const entries = latest(slots, time, shard, sight => `${sight.node} ${sight.slot}`);
    return {
      time,
      shard,
      nodes: latest(nodes, time, 0),
      clocks: latest(clocks, time, 0),
      replicas: latest(replicas, time, shard),
      entries: [...entries.values()].filter(entry => entry.value),
    };
  }

  // Returns the answers that a candidate or a leader has so far, its own included, as dots.
  tallyOf({ time, shard, replicas, entries }, node) {
    const replica = replicas.get(node);
    const open = replica?.leaseEnd > 0 &&
      entries.find(entry => entry.node === node && (!entry.chosen || entry.time === time));
    const wins = this.story.events.some(event => event.time === time && event.shard === shard &&
      nodeOf(event.from) === node && event.label.startsWith('wins'));
    const prepares = replica?.role === 'preparing' || wins;
    if (!prepares && !open) return undefined;
    const answers = this.story.events.filter(event => {
      const here = event.arrives <= time && event.shard === shard && nodeOf(event.to) === node;
      if (!here || !event.detail.startsWith(`ballot ${replica.promised};`)) return false;
      if (prepares) return event.label === 'Promise';
      const [, first, last = first] = /slot (\d+)(?: to (\d+))?/.exec(event.detail) ?? [];
      return event.label === 'Accepted' && first <= open.slot && open.slot <= last;
    });
    const dots = '●'.repeat(1 + distinct(answers.map(event => event.from)).length);
    return `${prepares ? 'promises' : `slot ${open.slot}`} ${dots.padEnd(replicas.size, '○')}`;
  }

  // Returns sentences about what a message changed when it arrived.
  effectsOf({ event, time, shard }) {
    const node = nodeOf(event.to);
    const [before, after] = [time - 1e-9, time].map(moment => this.stateAt(moment, shard));
    const [was, is] = [before, after].map(state => state.replicas.get(node));
    if (!was || event.kind !== 'paxos') return [];
    const effects = [];
    if (was.promised !== is.promised) {
      effects.push(is.role === 'preparing'
        ? `With its own answer, a majority is willing. It begins phase 1 in ballot ${is.promised}.`
        : `It promises ballot ${is.promised}.`);
    }
    if (is.votesFor && was.voteEnd !== is.voteEnd) {
      effects.push(`Its lease vote belongs to node ${is.votesFor} until ${seconds(is.voteEnd)}.`);
    }
    if (was.votesFor && !is.votesFor) effects.push('Its lease vote is free again.');
    if (is.leaseEnd > was.leaseEnd) {
      effects.push(`It holds the votes of a majority: a lease until ${seconds(is.leaseEnd)}.`);
    }
    for (const entry of after.entries.filter(one => one.node === node && one.time === time)) {
      effects.push(entry.chosen ? `It now takes slot ${entry.slot} as chosen.`
        : `It accepts ${entry.value} in slot ${entry.slot}.`);
    }
    if (effects.length) return effects;
    if (event.label === 'Accept') return [`It has promised ${is.promised}. Its log is unchanged.`];
    const needed = { Canvassed: is.role === 'canvassing', Promise: is.role === 'preparing',
      Accepted: is.leaseEnd > 0 && after.entries.some(one => one.node === node && !one.chosen) };
    if (!(event.label in needed)) return ['Its promise, its vote and its log stay as they are.'];
    return [needed[event.label] ? 'It counts the answer, and waits for more.'
      : 'It has gone on without this answer. Paxos never waits for the slowest replica.'];
  }
}
