// The SQL box: its session, results, examples and history.
import {call} from './api.js';
import {$, h, render} from './dom.js';
import {plan} from './plan.js';
import {timeline} from './timeline.js';
import {duration, plural, shownOf, table} from './widgets.js';

const HISTORY_LENGTH = 30;
const EXAMPLES = {
  'Create a table in two shards':
    "CREATE TABLE wallets (id int PRIMARY KEY, balance numeric) WITH (split_at = '(1000)');\n" +
    'INSERT INTO wallets VALUES (1, 100), (1001, 100);',
  'Transfer across shards':
    'BEGIN;\nUPDATE wallets SET balance = balance - 25 WHERE id = 1;\n' +
    'UPDATE wallets SET balance = balance + 25 WHERE id = 1001;\nCOMMIT;',
  'Draw a plan':
    'EXPLAIN ANALYZE SELECT a.id, count(*)\n' +
    'FROM wallets a JOIN wallets b ON a.balance = b.balance\nGROUP BY a.id ORDER BY 2 DESC;',
  'See each replica’s safe time':
    'SELECT shard, node, role, safe_time_lag, held_back_by\nFROM isochron.groups ORDER BY 1, 2;',
};

const editor = $('#text');
const databaseField = $('#database input');
let history = JSON.parse(sessionStorage.getItem('history') ?? '[]');
let inTransaction = false;
// Whether a run has committed, and then left a transaction open. The node sends no timeline then.
let timelineIsOwed = false;

// Runs `text` in the tab's session. Every failure is returned as the reply's `error`.
export async function execute(text) {
  try {
    const database = databaseField.value || databaseField.placeholder;
    const reply = await call('sql', {database, text, in_transaction: inTransaction});
    inTransaction = reply.in_transaction;
    return reply;
  } catch ({status, message}) {
    if (status === 409) inTransaction = false;
    const lost = 'The connection was lost. It is not known whether the statement took effect.';
    return {results: [], notices: [], error: {message: status ? message : lost}};
  }
}

function report(tone, {sqlstate, message, detail, hint}) {
  return h('section.card', h(`p.${tone}`, h('b', message), ' ', h('small', sqlstate)),
    h('p', detail), h('p.muted', hint));
}

function result({columns, rows, count}) {
  if (columns.join() === 'QUERY PLAN' && rows.length === count) return plan(rows.flat());
  const cells = rows.map((row) => row.map((value) => value ?? h('i.muted', 'null')));
  return h('section.card', table(columns, cells),
    shownOf(rows.length, count, 'row') || h('small', plural(count, 'row')));
}

function titleOfTimeline({error}) {
  if (timelineIsOwed) return 'The last commit of this tab, which may be from an earlier run';
  return error && 'The last commit before the error';
}

function show(reply) {
  const facts = [
    ...reply.results.map(({tag}) => tag),
    reply.elapsed_ms && duration(reply.elapsed_ms),
  ];
  render($('#outcome'), facts.filter(Boolean).join(' · '), ' ',
    inTransaction && h('span.badge.warn', 'in a transaction'));
  render($('#results'),
    reply.error && report('bad', reply.error),
    reply.notices.map((notice) => report('warn', notice)),
    reply.results.filter(({columns}) => columns.length > 0).map(result),
    reply.timeline && timeline(reply.timeline.rows, titleOfTimeline(reply)));
}

function entry(label, text) {
  function onclick() {
    editor.value = text;
    editor.focus();
  }
  return h('button.clip', {onclick, title: text}, label);
}

function showHistory() {
  render($('#history'), history.map((text) => entry(h('code', text), text)),
    history.length === 0 && h('button', {disabled: true}, 'Nothing has run yet.'));
}

function setRunning(running) {
  $('#run').disabled = $('#explain').disabled = $('#analyze').disabled = running;
  databaseField.disabled = running || inTransaction;
  $('#cancel').hidden = !running;
}

const isCommit = ({tag}) => tag === 'COMMIT';

async function run(text) {
  if (text === '' || $('#run').disabled) return;
  setRunning(true);
  render($('#outcome'), 'Running…');
  const reply = await execute(text);
  show(reply);
  // After an error, the node keeps the timeline for the next text. An empty text collects it.
  if (reply.error && reply.elapsed_ms && !inTransaction) {
    show({...reply, timeline: (await execute('')).timeline});
  }
  timelineIsOwed = inTransaction && (timelineIsOwed || reply.results.some(isCommit));
  setRunning(false);
  if (/password/i.test(text)) return;
  history = [...new Set([text, ...history])].slice(0, HISTORY_LENGTH);
  showHistory();
  sessionStorage.setItem('history', JSON.stringify(history));
}

export function openAndRun(text) {
  location.hash = '#sql';
  editor.value = text;
  run(text);
}

const chosenText = () =>
  (editor.value.slice(editor.selectionStart, editor.selectionEnd) || editor.value).trim();

function explain(command) {
  const text = chosenText().replace(/;$/, '');
  // EXPLAIN covers one statement, and any further one would really run.
  if (text.includes(';')) render($('#outcome'), 'Select one statement, or type EXPLAIN yourself.');
  else run(/^explain\b/i.test(text) ? text : `${command} ${text}`);
}

$('#run').onclick = () => run(chosenText());
$('#explain').onclick = () => explain('EXPLAIN');
$('#analyze').onclick = () => explain('EXPLAIN ANALYZE');
$('#cancel').onclick = () => call('cancel');
editor.onkeydown = (event) => {
  if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) run(chosenText());
};
databaseField.value = sessionStorage.getItem('database') ?? '';
databaseField.oninput = () => sessionStorage.setItem('database', databaseField.value);
render($('#examples'), Object.entries(EXAMPLES).map(([label, text]) => entry(label, text)));
showHistory();
