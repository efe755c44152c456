// Draws the regions with the measured round trips between them, and their experiments.
import {call} from './api.js';
import {h} from './dom.js';
import {consoleOf, rows, state} from './state.js';
import {duration, sum, toast} from './widgets.js';

const ROUND_TRIP_MAX_MS = 500;

const faultsOf = ({node}) => state.self.faults[node];
const placeAt = (x, y) => `left: ${x}%; top: ${y}%;`;

async function experiment(name, node, fields = {}) {
  try {
    const {message} = await call('experiment', {name, node, ...fields});
    if (!fields.value) toast(message);
  } catch (error) {
    toast(error.message);
  }
}

// The node that serves this page dies with its region, so the page moves to another region.
async function kill({name, nodes}) {
  const refuge = rows('nodes').find((node) => node.region !== name && faultsOf(node));
  if (!nodes.some(({node}) => node === state.self.node)) {
    await experiment('kill', name);
  } else if (refuge) {
    await call('experiment', {name: 'kill', node: name}).catch((error) => {
      if (error.status) toast(error.message);
      else location.assign(consoleOf(refuge.node));
    });
  } else {
    toast('This is the last running region, and it serves this page.');
  }
}

// Places the regions on an ellipse, in per cent of the map.
function layOut() {
  const all = [...Map.groupBy(rows('nodes').filter((node) => node.region), (node) => node.region)];
  return all.map(([name, nodes], i) => {
    const angle = Math.PI * (0.5 + (2 * i + 1) / all.length);
    const running = nodes.filter(state.self.experiments ? faultsOf : (node) => node.live);
    const dead = running.length === 0;
    const cut = !dead && running.every((node) => faultsOf(node)?.cut_for > 0);
    return {name, nodes, dead, cut, x: 50 + 36 * Math.cos(angle), y: 54 + 38 * Math.sin(angle)};
  });
}

function linkOf(a, b) {
  const ends = [a.name, b.name];
  const probes = rows('round_trips')
    .filter((row) => ends.includes(row.region) && ends.includes(row.to_region));
  const measured = Math.min(...probes.map((row) => row.measured ?? Infinity));
  const broken = measured === Infinity || [a, b].some((end) => end.dead || end.cut);
  return {a, b, measured, broken, added: probes[0]?.added};
}

function regionBox(region) {
  const {name, nodes, dead, cut, x, y} = region;
  const button = (label, onclick) => h('button', {onclick}, label);
  const buttons = dead ? button('Restart', () => experiment('restart', name)) : [
    button('Kill', () => kill(region)),
    button(cut ? 'Reconnect' : 'Cut off',
      () => experiment('cut_off', name, {value: cut ? '0s' : '60s'})),
  ];
  const numbers = nodes.map(({node}) => node).join(', ');
  return h(`.region.${dead || cut ? 'bad' : ''}`, {'data-key': name, style: placeAt(x, y)},
    h('b', name, dead && ' is down', cut && ' is cut off'),
    h('small', `node ${numbers} · leads ${sum(nodes, (node) => node.leads)}`),
    state.self.experiments && h('.buttons', buttons));
}

// A label sits off the middle of its line, where the diagonals of four regions would meet.
const label = ({a, b, measured, broken}) => h(`.trip.${broken ? 'bad' : ''}`,
  {style: placeAt(0.56 * a.x + 0.44 * b.x, 0.56 * a.y + 0.44 * b.y)},
  broken ? 'no answer' : duration(measured));

const line = ({a, b, broken}) =>
  h(`polyline.${broken ? 'bad' : 'muted'}`, {points: `${a.x},${a.y} ${b.x},${b.y}`});

// The key holds the value, so a change from elsewhere replaces a slider that the user has moved.
function slider({a, b, added}) {
  const input = h('input', {
    type: 'range', min: 0, max: ROUND_TRIP_MAX_MS, step: 10, value: added, 'data-key': added,
  });
  input.onchange = () =>
    experiment('set_round_trip', a.name, {other: b.name, value: `${input.value}ms`});
  return h('label', {'data-key': `${a.name} ${b.name}`},
    h('span', `${a.name} – ${b.name}`), input, h('small', duration(added)));
}

export function regionMap() {
  const regions = layOut();
  if (regions.length < 2) return [];
  const links = regions.flatMap((a, i) => regions.slice(i + 1).map((b) => linkOf(a, b)));
  return h('section.card',
    h('.heading', h('h2', 'Regions'), h('small', 'with the measured round trips')),
    h('.geography',
      h('.world', {style: `height: ${90 * regions.length}px;`},
        h('svg', {viewBox: '0 0 100 100', preserveAspectRatio: 'none'}, links.map(line)),
        links.map(label), regions.map(regionBox)),
      state.self.experiments && h('.delays', h('small', 'Added round trips'),
        links.filter((link) => link.added !== undefined).map(slider))));
}
