// Draws the cluster, the logs, the clocks and the diagram of one moment, as markup.
import { distinct, nodeOf, seconds, travels } from './reel.js';

const NODE_RADIUS = 40;
const STEP_PIXELS = 26;
const ROLES = {
  canvassing: 'candidate', preparing: 'candidate', recovering: 'elected', leading: 'leader',
};

export const escaped = text => String(text).replace(/[&<>"]/g, c => `&#${c.charCodeAt(0)};`);
const colour = node => `style="color: var(--${node ? `node${node % 5}` : 'text'})"`;
const shorten = (words, most) => words.length > most ? `${words.slice(0, most - 1)}…` : words;
const text = (x, y, words, style = '') =>
  `<text x="${x}" y="${y}" class="${style}">${escaped(words)}</text>`;
const line = (a, b, style = '') => `<path d="M${a}L${b}" class="${style}"/>`;
const cross = at => `<path class="bad" d="M${at}m-5 -5l10 10m0 -10l-10 10"/>`;
const each = (list, draw) => list.map(draw).join('');
const isReply = event => /ed$|^Promise|^Refuse|: /.test(event.label);

// --- The cluster ---

// Nodes stand on an ellipse, and clients along the top.
function placeOf(reel, lane) {
  const count = reel.nodes.length;
  if (!nodeOf(lane)) {
    return [36 + 568 * reel.clients.indexOf(lane) / Math.max(1, reel.clients.length - 1), -24];
  }
  if (count === 1) return [320, 220];
  const angle = 2 * Math.PI * (reel.nodes.indexOf(nodeOf(lane)) - 0.5) / count;
  return [320 + 215 * Math.sin(angle), (count === 3 ? 205 : 220) - 142 * Math.cos(angle)];
}

function drawNode(reel, state, node, acts) {
  const [x, y] = placeOf(reel, `node ${node}`);
  const replica = state.replicas.get(node);
  const condition = state.nodes.get(node)?.condition ?? 'up';
  const down = condition === 'down';
  const earliest = state.time + (state.clocks.get(node)?.earliest ?? 0);
  const vote = replica ? Math.max(0, replica.voteEnd - earliest) / reel.lease : 0;
  const latest = state.time + (state.clocks.get(node)?.latest ?? 0);
  const lapsed = replica?.role === 'leading' && replica.leaseEnd <= latest;
  const role = lapsed ? 'no lease' : ROLES[replica?.role] ?? replica?.role ?? '';
  const tally = down ? undefined : reel.tallyOf(state, node);
  const side = y < 200 ? -1 : 1;
  return `<g ${colour(node)} transform="translate(${x} ${y})" data-node="${node}">
    ${acts ? `<circle r="${NODE_RADIUS + 16}" class="glow"/>` : ''}
    <circle r="${NODE_RADIUS}" class="shape faint"/>
    <g class="${down ? 'dim muted dashed' : role === 'leader' ? 'solid' : ''}">
      <circle r="${NODE_RADIUS}" class="shape"/>${text(0, -8, `node ${node}`, 'name')}
      ${text(0, 12, down ? 'down' : role)}</g>
    <circle r="${NODE_RADIUS + 6}" class="ring ${down ? 'dim' : ''}" ${colour(replica?.votesFor)}
      pathLength="1" stroke-dasharray="${vote} 1" transform="rotate(-90)"/>
    ${replica ? text(0, side * 64, `promised ${replica.promised}`, 'strong halo') : ''}
    ${tally ? text(0, side * 82, tally, 'strong halo') : ''}
    ${down || condition === 'up' ? '' : text(0, replica ? 30 : side * 64, condition, 'bad halo')}
  </g>`;
}

function drawLink(reel, state, a, b) {
  const cut = (from, to) => state.nodes.get(from)?.cannotReach.includes(to);
  const [from, to] = [a, b].map(node => placeOf(reel, `node ${node}`));
  return line(from, to, cut(a, b) || cut(b, a) ? 'bad dashed dim' : 'faint');
}

// Draws a message at a fraction of its way. The two directions of a link keep to their right.
function drawMessage(reel, event, fraction, { current, named }) {
  const [from, to] = [event.from, event.to].map(lane => placeOf(reel, lane));
  const length = Math.hypot(to[0] - from[0], to[1] - from[1]);
  const [dx, dy] = [0, 1].map(axis => (to[axis] - from[axis]) / length);
  const at = way => [from[0] + dx * way - dy * 13, from[1] + dy * way + dx * 13];
  const margin = Math.min(length / 2, NODE_RADIUS + 34 + 30 * Math.abs(dx));
  const [x, y] = at(travels(event) ? margin + (length - 2 * margin) * fraction
    : nodeOf(event.from) ? length - 62 : 56);
  const paint = colour(nodeOf(event.from));
  if (!named) return `<circle cx="${x}" cy="${y}" r="4" class="dot dim" ${paint}/>`;
  const ballot = event.kind === 'paxos' && /^ballot ([\d.]+)/.exec(event.detail)?.[1];
  const value = /slot \d+: ([^ ,;]+)/.exec(event.detail)?.[1];
  const label = shorten([event.label, ballot, value].filter(Boolean).join(' '), 22);
  const width = label.length * 6.8 + 16;
  const tip = at(length - (nodeOf(event.to) ? NODE_RADIUS + 10 : 26));
  const arrow = `${line(at(nodeOf(event.from) ? NODE_RADIUS + 10 : 26), tip)}
    <path d="M-9 -5L0 0L-9 5" transform="matrix(${[dx, dy, -dy, dx, tip]})"/>`;
  const left = Math.min(Math.max(4, x - width / 2), 636 - width);
  return `<g ${paint} class="message ${isReply(event) ? '' : 'solid'}"
    opacity="${current ? 1 : .55}">
    ${current ? arrow : ''}
    <rect x="${left}" y="${y - 11}" width="${width}" height="22" rx="11" class="shape"/>
    ${text(left + width / 2, y, label)}
    ${event.lost && fraction > 0.49 ? text(x, y - 21, '✕ lost', 'lost halo strong') : ''}</g>`;
}

export function drawCluster(reel, state, position) {
  const step = reel.steps[Math.floor(position)];
  const named = new Set(reel.events);
  const sent = new Set(reel.steps.slice(0, position + 1).flatMap(one => one.events));
  const flying = reel.story.events.filter(event => travels(event) && !step.events.includes(event) &&
    (named.has(event) ? sent.has(event) : event.time < state.time) &&
    state.time < reel.endOf(event));
  const own = step.events
    .filter(event => event.from !== event.to && state.time <= reel.endOf(event));
  const fractionOf = event =>
    (state.time - event.time) / (reel.endOf(event) - event.time) / (event.lost ? 2 : 1);
  const actor = nodeOf(step.phase === 'arrived' ? step.event.to : step.event.from);
  const linksOf = a => each(reel.nodes.filter(b => b > a), b => drawLink(reel, state, a, b));
  return each(reel.nodes, linksOf) +
    each(reel.clients, lane => text(...placeOf(reel, lane), lane, 'name')) +
    each(reel.nodes, node => drawNode(reel, state, node, node === actor)) +
    each([...flying, ...own], event => drawMessage(reel, event, fractionOf(event),
      { current: own.includes(event), named: named.has(event) })) +
    (state.replicas.size ? text(12, 436, 'ring: the rest of a lease vote', 'left muted') : '') +
    (reel.shards.length > 1 ? text(560, 436, `roles in shard ${state.shard}`, 'muted') : '');
}

// --- The logs and the clocks ---

export function drawLogs(reel, state) {
  const nodes = [...state.replicas.keys()].sort((a, b) => a - b);
  if (!nodes.length) return '';
  const applied = Math.max(...nodes.map(node => state.replicas.get(node).applied));
  const last = Math.max(4, applied, ...state.entries.map(entry => entry.slot));
  const slots = [last - 3, last - 2, last - 1, last];
  const left = slot => 58 + (slot - slots[0]) * 136;
  const height = nodes.length > 3 ? 32 : 38;
  const drawEntry = (node, slot, y) => {
    const rivals = state.entries.filter(entry => entry.slot === slot);
    const entry = rivals.find(one => one.node === node);
    const x = left(slot) + 65;
    const box = style => `<rect x="${left(slot)}" y="${y - height / 2 + 2}" width="130"
      height="${height - 4}" rx="5" class="shape ${style}"/>`;
    const early = slot <= state.replicas.get(node).applied;
    if (!entry) return box('faint') + (early ? text(x, y, 'applied earlier', 'muted tiny') : '');
    const clash = distinct(rivals.filter(one => one.chosen).map(one => one.value)).length > 1;
    return `<g class="entry ${entry.chosen ? 'solid' : ''} ${clash ? 'clash' : ''}"
      ${colour(Number(entry.ballot.split('.')[1]))}><title>${escaped(entry.value)}</title>
      ${box(entry.chosen ? '' : 'dashed')}${text(x, y - 7, shorten(entry.value, 20))}
      ${text(x, y + 7, `ballot ${entry.ballot} · ${seconds(entry.timestamp)}`, 'tiny')}</g>`;
  };
  return `<h2>Logs${reel.shards.length > 1 ? ` of shard ${state.shard}` : ''}
    <small>dashed: accepted · filled: this replica knows that it is chosen</small></h2>
    <svg viewBox="0 0 600 ${18 + nodes.length * height}">
    ${each(slots, slot => text(left(slot) + 65, 9, `slot ${slot}`, 'muted'))}
    ${each(nodes, (node, row) => {
      const y = 18 + (row + 0.5) * height;
      return text(0, y, `node ${node}`, 'left') + each(slots, slot => drawEntry(node, slot, y));
    })}</svg>`;
}

export function drawClocks(reel, state) {
  if (!state.clocks.size) return '';
  const reach = reel.story.clocks.reduce((most, c) => Math.max(most, -c.earliest, c.latest), 0.002);
  const x = offset => 140 + 80 * offset / reach;
  const bottom = 20 + reel.nodes.length * 17;
  const drawRow = (node, row) => {
    const [y, clock, replica] = [28 + row * 17, state.clocks.get(node), state.replicas.get(node)];
    const name = text(0, y, `node ${node}`, 'left');
    if (!clock || state.nodes.get(node).condition === 'down') return name;
    const ends = [clock.earliest, clock.latest];
    const wrong = ends[0] > 0 || ends[1] < 0;
    const times = [replica?.voteEnd, replica?.leaseEnd, replica?.safeTime];
    return `${name}<g ${colour(node)}>${line([x(ends[0]) - 1, y], [x(ends[1]) + 1, y], 'bar')}</g>
      ${text(295, y, `[${ends.map(end => seconds(state.time + end)).join(', ')}]`, wrong && 'bad')}
      ${each(times, (time, i) => time > 0 ? text(410 + 78 * i, y, seconds(time)) : '')}`;
  };
  const titles = state.replicas.size ? ['vote ends', 'lease ends', 'safe time'] : [];
  return `<svg viewBox="0 0 600 ${bottom}">${text(0, 8, 'Clocks', 'left strong')}
    ${text(140, 8, 'true time', 'muted')}${text(295, 8, 'earliest, latest', 'muted')}
    ${each(titles, (title, i) => text(410 + 78 * i, 8, title, 'muted'))}
    ${each(reel.nodes, drawRow)}${line([140, 18], [140, bottom])}</svg>`;
}

// --- The diagram ---

// Time runs to the right, one column a step. Returns the markup and its height.
export function drawDiagram(reel, position, width) {
  const lanes = [...reel.clients, ...reel.nodes.map(node => `node ${node}`)];
  const y = lane => 20 + 26 * lanes.indexOf(lane);
  const height = 26 * lanes.length + 26;
  const shift = Math.max(0, position * STEP_PIXELS - width * 0.6);
  const x = index => 80 + index * STEP_PIXELS - shift;
  const ends = new Map(reel.steps.map((step, index) => [step.event, index]));
  const now = reel.steps[Math.floor(position)];
  const drawEvent = (event, index) => {
    const from = [x(index), y(event.from)];
    const to = [x(ends.get(event)), event.lost ? (from[1] + 3 * y(event.to)) / 4 : y(event.to)];
    if (to[0] < 0 || from[0] > width) return '';
    const mark = event.lost || event.kind === 'fault' ? cross(to)
      : `<circle cx="${to[0]}" cy="${to[1]}" r="3.5" class="dot"/>`;
    const label = travels(event) && !isReply(event) && event === reel.steps[index].event &&
      reel.steps[index - 1].phase !== 'sent';
    return `<g data-step="${index}" ${colour(nodeOf(event.from))}
      class="${index > position ? 'dim' : ''} ${now.events.includes(event) ? 'current' : ''}">
      <title>${escaped(`${event.label} ${event.detail}`)}</title>${mark}
      ${line(from, to, isReply(event) ? 'dashed' : '')}
      ${label ? text(from[0], from[1] - 9, event.label, 'tiny halo') : ''}</g>`;
  };
  const drawStep = (step, index) => {
    const dated = index % 4 === 0 && x(index) > 70 && x(index) < width;
    const silent = ['arrived', 'lost', 'sentence'].includes(step.phase);
    return (dated ? text(x(index), height - 11, seconds(step.time), 'tiny muted') : '') +
      (silent ? '' : each(step.events, event => drawEvent(event, index)));
  };
  const markup = each(lanes, lane => line([60, y(lane)], [width, y(lane)], 'faint')) +
    each(reel.steps, drawStep) + line([x(position), 4], [x(position), height - 20], 'muted') +
    `<rect width="58" height="${height}" fill="var(--card)"/>` +
    each(lanes, lane => text(10, y(lane), lane, 'left'));
  return { markup, height };
}
