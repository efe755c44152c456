// The nodes' TrueTime intervals on one axis, and epsilon over time.
import {h} from './dom.js';
import {isBounded, isLiar, isTimeSafe, rows, state} from './state.js';
import {axis, axisEnd, chart, chartSpan, colourOf, count, duration, plural} from './widgets.js';

// The nodes answer at different moments, so each interval is relative to its own system clock.
const endsOf = (clock) => [clock.earliest, clock.latest]
  .map((end) => end - (clock.system_clock ?? clock.earliest + clock.epsilon));

function interval(clock, reach) {
  const [left, right] = endsOf(clock).map((end) => 50 + (50 * end) / reach);
  const colour = isLiar(clock.node) || !isTimeSafe(clock) ? '' : colourOf(clock.node);
  return h('.lane', {'data-key': clock.node, title: `${clock.state}; source: ${clock.source}`},
    h('span', `node ${clock.node}`),
    h('.track', h('.interval.bad', {style: `left: ${left}%; width: ${right - left}%; ${colour}`})),
    h('small', `± ${duration(clock.epsilon)}`));
}

function remarks(clock) {
  const tainted = plural(clock.tainted_commits, 'tainted commit');
  return [
    clock.state !== 'synchronised' && h('p.bad', `Node ${clock.node}: ${clock.reason}.`),
    clock.tainted_commits > 0 && h('p.warn', `Node ${clock.node} has stamped ${tainted}.`),
  ];
}

export function clocks() {
  const bounded = rows('truetime').filter(isBounded);
  const reach = axisEnd(1.1 * Math.max(0.01, ...bounded.flatMap(endsOf).map(Math.abs)));
  const samples = [...state.epsilons.values()].flat().map((sample) => sample.value);
  const top = axisEnd(1.1 * Math.max(0.01, ...samples));
  return [
    bounded.map((clock) => interval(clock, reach)),
    h('.lane', h('span'), axis(`−${duration(reach)}`, 'system clock', `+${duration(reach)}`)),
    rows('truetime').map(remarks),
    h('p.caption', h('small', `ε over time, from 0 to ${duration(top)}`)),
    chart([...state.epsilons].reverse(), top),
    axis(`${count(chartSpan() / 1000)} s ago`, 'now'),
  ];
}
