// Draws what depends on the layout: the wires of the stage, the arrows of the history, and the
// flight of a message.
import { colourOf, escaped } from './pictures.js';

export const element = id => document.getElementById(id);
export const stillness = matchMedia('(prefers-reduced-motion: reduce)');

const FLIGHT = { duration: 420, easing: 'ease-in-out' };
const LANE = 29;  // The distance between two nodes' lines in the history.

// Returns the box of a part of the stage, with its middle as x and y.
function boxOf(selector) {
  const stage = element('stage').getBoundingClientRect();
  const box = element('nodes').querySelector(selector).getBoundingClientRect();
  const [left, top] = [box.left - stage.left, box.top - stage.top];
  const { width, height } = box;
  return { left, top, width, height, x: left + width / 2, y: top + height / 2 };
}
const nodeBox = node => boxOf(`[data-node="${node}"]`);
const messageBox = id => boxOf(`[data-id="${id}"]`);

export function drawWires(chapter, scene) {
  // The middle of the side of a node that faces the other row.
  const port = node => {
    const box = nodeBox(node);
    return { x: box.x, y: box.top + (chapter.nodes[node].row === 0 ? box.height : 0) };
  };
  const links = chapter.links.map(([a, b], index) => {
    const [from, to] = [a, b].map(chapter.nodes[a].row === chapter.nodes[b].row ? nodeBox : port);
    return `<path class="link ${scene.cut[index] ? 'cut' : ''}"
      d="M${from.x} ${from.y}L${to.x} ${to.y}"/>`;
  });
  const flights = Object.entries(scene.messages).map(([id, message]) => {
    const [from, to] = [port(message.from), messageBox(id)];
    const side = Math.abs(from.x - to.x) < to.width / 2 ? 0 : Math.sign(from.x - to.x);
    return `<path class="flight ${message.held ? 'held' : ''}" style="${colourOf(message.from)}"
      d="M${from.x} ${from.y}Q${from.x} ${to.y} ${to.x + side * to.width / 2} ${to.y}"/>`;
  });
  element('wires').innerHTML = links.join('') + flights.join('');
}

// Draws a line for each node beside the steps, and an arrow from each message's departure to its
// arrival.
export function drawArrows(chapter, steps) {
  element('steps').style.setProperty('--gutter', `${LANE * chapter.nodes.length + 10}px`);
  const rows = [...element('steps').children].map(row => row.offsetTop + 13);
  const x = node => LANE * (node + 0.6);
  element('lanes').innerHTML = chapter.nodes.map(({ key }, node) =>
    `<text x="${x(node)}" y="7" style="${colourOf(node)}">
      ${escaped(key[0].toUpperCase() + key.slice(1))}</text>`).join('');
  const lanes = chapter.nodes.map((_, node) =>
    `<path class="life" d="M${x(node)} 0V${element('steps').offsetHeight}"/>`);
  const marks = steps.map(({ node, arrow }, index) => {
    if (node < 0) return '';
    const dot = `<circle cx="${x(node)}" cy="${rows[index]}" r="3.5" style="${colourOf(node)}"/>`;
    if (!arrow) return dot;
    const [, from, sent, lost] = arrow;
    return `<path class="${lost ? 'lost' : ''}" style="${colourOf(from)}"
      d="M${x(from)} ${rows[sent]}L${x(node)} ${rows[index]}"/>` +
      (lost ? `<text class="cross" x="${x(node)}" y="${rows[index]}">×</text>` : dot);
  });
  element('arrows').innerHTML = lanes.join('') + marks.join('');
}

// Call this before a step is drawn, and its result afterwards. The step's message then flies into
// its node, and the new messages fly out of theirs.
export function prepareFlights(step, before) {
  const [id, , , lost] = step.arrow ?? [];
  const start = id && messageBox(id);
  const ghost = id && element('nodes').querySelector(`[data-id="${id}"]`);
  const shift = (from, to) => `translate(${to.x - from.x}px, ${to.y - from.y}px) scale(.6)`;
  return () => {
    if (ghost) {
      ghost.classList.add('ghost');
      ghost.inert = true;
      for (const side of ['left', 'top', 'width']) ghost.style[side] = `${start[side]}px`;
      element('stage').append(ghost);
      const transform = lost ? 'translateY(30px) rotate(12deg)' : shift(start, nodeBox(step.node));
      ghost.animate({ transform, opacity: 0 }, FLIGHT).onfinish = () => ghost.remove();
    }
    for (const [fresh, { from }] of Object.entries(step.scene.messages)) {
      if (before.messages[fresh]) continue;
      const transform = shift(messageBox(fresh), nodeBox(from));
      element('nodes').querySelector(`[data-id="${fresh}"]`).animate(
        [{ transform, opacity: 0 }, { opacity: 1, offset: 0.2 }, {}],
        { ...FLIGHT, delay: ghost ? 220 : 0, fill: 'backwards' });
    }
  };
}
