// The parts of a page: cards, lists that sort, choices, and buttons that ask before they act.
import {$, h, render} from './dom.js';
import {redraw, refreshAll, select} from './fetched.js';
import {openAndRun} from './sql.js';
import {count, empty, toast} from './widgets.js';

const ROWS_AT_FIRST = 25;

// What the user has picked, typed or sorted by. It lasts until the page is reloaded.
const picked = new Map();
export const pickOf = (name, otherwise) => picked.get(name) ?? otherwise;
function pick(name, value) {
  picked.set(name, value);
  redraw();
}

// `options` maps labels to values.
export const choice = (name, options, present) => h('.choice', Object.entries(options).map(
  ([label, value]) => h('button',
    {'aria-pressed': String(value === present), onclick: () => pick(name, value)}, label)));

export const filterBox = (name) => h('input', {
  type: 'search', placeholder: 'Filter', 'aria-label': 'Filter', 'data-key': name,
  value: pickOf(name, ''), oninput: ({target}) => pick(name, target.value),
});
export const passes = (name, text) => text.toLowerCase().includes(pickOf(name, '').toLowerCase());

export const card = (title, controls, ...content) => h('section.card', {'data-key': title},
  h('.heading', h('h2', title), h('.controls', controls)), content);

export const viewButton = (view) =>
  h('button', {'data-view': view, onclick: () => openAndRun(`SELECT * FROM ${view};`)}, view);

// Draws the value of something from fetched.js, below its error if it has one.
export const whenLoaded = ({value, error}, draw) => [
  error && h('p.bad', value ? `This is out of date: ${error}` : error),
  value?.warnings?.map((warning) => h('p.warn', warning)),
  value ? draw(value) : !error && empty('Loading…'),
];

export const facts = (values) => h('.figures.facts', Object.entries(values).map(
  ([name, value]) => h('div', h('b', value ?? '–'), h('small', name))));

export const bar = (share) => h('.meter', {style: `width: ${Math.round(100 * share) || 0}%`});

// A format for numeric() that stresses a count above zero.
export const flagged = (tone) => (number) =>
  h(`span.${number > 0 ? tone : 'muted'}`, count(number));

// A column for list() that shows a number and sorts by it. `missing` gives the cell of a row that
// has none.
export const numeric = (title, valueOf, format = count, missing = () => '–') => [title, (row) => {
  const value = valueOf(row) ?? null;
  return value === null ? missing(row) : format(value);
}, valueOf];

// Each column is [title, cell of a row, number of a row to sort by]. The last is optional.
export function list(name, rows, columns, {sortBy, none, atFirst = ROWS_AT_FIRST}) {
  if (rows.length === 0) return empty(none);
  const order = pickOf(`order of ${name}`, sortBy);
  const rank = columns.find(([title]) => title === order)?.[2] ?? (() => 0);
  const length = pickOf(`length of ${name}`, atFirst);
  const shown = rows.toSorted((a, b) => (rank(b) ?? 0) - (rank(a) ?? 0)).slice(0, length);
  const head = ([title, , sorts]) => (sorts
    ? h('th.number', {'aria-sort': title === order && 'descending'},
      h('button', {onclick: () => pick(`order of ${name}`, title)}, title))
    : h('th', title));
  const line = (row) => h('tr', columns.map(([title, cell, sorts]) =>
    h(sorts ? 'td.number' : 'td', {'data-title': title}, cell(row))));
  return [
    h('.list', h('table', h('thead', h('tr', columns.map(head))), h('tbody', shown.map(line)))),
    rows.length > length && h('.buttons', h('small', `Showing ${length} of ${count(rows.length)}.`),
      h('button', {onclick: () => pick(`length of ${name}`, 4 * length)}, 'Show more')),
  ];
}

// A button that shows `question` and `sql`, and runs the query if the user agrees.
export function actionButton(label, question, sql) {
  async function act() {
    try {
      const rows = await select(sql);
      toast(rows.warnings[0] ?? (rows.length > 0 ? 'Done.' : 'It had ended already.'));
    } catch (error) {
      toast(error.message);
    }
    refreshAll();
  }
  function onclick() {
    render($('#confirm form'), h('div', question), h('code.muted', sql),
      h('.buttons', h('button.primary', {onclick: act}, label),
        h('button', {autofocus: ''}, 'Leave it')));
    $('#confirm').showModal();
  }
  return h('button.small', {onclick}, label);
}
