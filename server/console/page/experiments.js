// The controls of a cluster that runs with --experiments.
import {call} from './api.js';
import {$, h} from './dom.js';
import {execute} from './sql.js';
import {clockOf, consoleOf, rows, state} from './state.js';
import {duration, toast} from './widgets.js';

const EPSILONS_MS = [0, 0.1, 0.5, 1, 2, 4, 7, 10, 20, 50, 100];

const slider = $('#epsilon input');
let sliding = false;

async function experiment(name, node, value = '') {
  try {
    const {message} = await call('experiment', {name, node, value});
    if (!value) toast(message);
  } catch (error) {
    toast(error.message);
  }
}

// A node cannot report its own death, so the page moves to the console of another one.
async function killOwnNode() {
  const {node, faults} = state.self;
  const other = Object.keys(faults).find((running) => Number(running) !== node);
  if (!other) {
    toast('This is the last running node, and it serves this page.');
    return;
  }
  await call('experiment', {name: 'kill', node}).catch((error) => {
    if (error.status) toast(error.message);
    else location.assign(consoleOf(other));
  });
}

const button = (label, ...request) => h('button', {onclick: () => experiment(...request)}, label);

export const addButton = () => button('Add a node', 'add', '');

export function nodeButtons(node) {
  const faults = state.self.faults[node];
  if (!faults) return h('.buttons', button('Restart', 'restart', node));
  // The other nodes can notice only an interval that is disjoint from theirs.
  const lie = Math.round(60 + 2 * (clockOf(node)?.epsilon ?? 0));
  return h('.buttons',
    node === state.self.node
      ? h('button', {onclick: killOwnNode}, 'Kill')
      : button('Kill', 'kill', node),
    faults.cut_for > 0
      ? button('Reconnect', 'cut_off', node, '0s')
      : button('Cut off', 'cut_off', node, '60s'),
    faults.offset === 0
      ? button('Skew clock', 'set_offset', node, `${lie}ms`)
      : button('Correct clock', 'set_offset', node, '0s'));
}

export function splitButton(tables) {
  function onclick() {
    $('#split form').elements.table.value = tables.split(', ')[0];
    $('#split').showModal();
  }
  return h('button', {onclick, disabled: tables === ''}, 'Split');
}

$('#split form').onsubmit = async ({target, submitter}) => {
  if (submitter.value !== 'split') return;
  const literal = (name) => `'${target.elements[name].value.replaceAll("'", "''")}'`;
  const reply = await execute(`SELECT isochron.split_at(${literal('table')}, ${literal('key')})`);
  toast(reply.error?.message ?? reply.results[0].rows.join(' '));
};

export function showEpsilon() {
  const clock = clockOf(state.self.node);
  $('#epsilon').hidden = !state.self.experiments;
  if (sliding || !clock) return;
  slider.value = EPSILONS_MS.findLastIndex((step) => step <= clock.epsilon * 1.05);
  $('#epsilon output').value = duration(clock.epsilon);
}

slider.max = EPSILONS_MS.length - 1;
slider.oninput = () => {
  sliding = true;
  $('#epsilon output').value = duration(EPSILONS_MS[slider.value]);
};

async function sendEpsilon() {
  const value = `${EPSILONS_MS[slider.value]}ms`;
  const running = rows('nodes').filter(({node}) => node in state.self.faults);
  await Promise.all(running.map(({node}) => experiment('set_epsilon', node, value)));
  setTimeout(() => { sliding = false; }, 1000); // A poll under way still has the old value.
}

// Changes are sent one after another, so that the last one wins on every node.
let sent = Promise.resolve();
slider.onchange = () => { sent = sent.then(sendEpsilon); };
