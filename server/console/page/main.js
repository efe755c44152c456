// Starts the page: the tabs, the theme, and a redraw after each poll.
import {lockWaits, sessions, slowStatements} from './activity.js';
import {logOut} from './api.js';
import {card} from './cards.js';
import {clocks} from './clocks.js';
import {nodePage, shardPage, transactionPage} from './details.js';
import {$, render} from './dom.js';
import {showEpsilon} from './experiments.js';
import {heatMap} from './heat.js';
import {jobs} from './jobs.js';
import {mainCharts, metrics} from './metrics.js';
import {health, nodeCards} from './nodes.js';
import {splits} from './origins.js';
import {shapePage} from './shapes.js';
import {operations, shardList, shardMap} from './shards.js';
import {regionMap} from './regions.js';
import {openAndRun} from './sql.js';
import {state, watch} from './state.js';
import {statementList, statementPage, statements} from './statements.js';
import {tablePage, tables} from './tables.js';

// The panels of each tab, by the id of their element.
const TABS = new Map([
  ['#cluster', {
    charts: mainCharts, nodes: nodeCards, regions: regionMap, shards: shardMap, clocks,
    splits, master: operations,
  }],
  ['#activity', {waits: lockWaits, sessions, slow: slowStatements}],
  ['#sql', {}],
]);

// The pages that one function draws whole, each with the tab that it belongs to. An address such as
// #shard/7 gives the function its argument.
const PAGES = new Map([
  ['#metrics', ['#metrics', () => metrics()]],
  ['#heat', ['#heat', () => [heatMap(), card('Shards', null, shardList(() => true))]]],
  ['#tables', ['#tables', tables]],
  ['#statements', ['#statements', statements]],
  ['#jobs', ['#jobs', jobs]],
  ['#node', ['#cluster', nodePage]],
  ['#shard', ['#heat', shardPage]],
  ['#table', ['#tables', tablePage]],
  ['#statement', ['#statements', statementPage]],
  ['#shape', ['#statements', (id) => shapePage(id, statementList)]],
  ['#transaction', ['#activity', transactionPage]],
]);

function draw() {
  // Unlike decodeURIComponent(), this accepts any text.
  const [name, argument] = location.hash.split('/')
    .map((part) => new URLSearchParams(`part=${part}`).get('part'));
  const [tab, whole] = PAGES.get(name) ?? [TABS.has(name) ? name : '#cluster'];
  const loaded = Boolean(state.self && state.views.nodes);
  for (const link of document.querySelectorAll('nav a')) link.ariaCurrent = link.hash === tab;
  for (const page of document.querySelectorAll('[data-tab]')) {
    page.hidden = !loaded || `#${page.dataset.tab}` !== (whole ? '#page' : tab);
  }
  $('main').hidden = !$('#login').hidden;
  $('main').classList.toggle('stale', state.failure !== null);
  if (loaded || state.failure) {
    render($('#health'), health());
    document.title = `${$('#health h1').textContent} · Isochron`;
  }
  if (!loaded) return;
  render($('#where'), `as seen by node ${state.self.node}`);
  $('#logout').hidden = !state.self.gave_password;
  showEpsilon();
  const panels = whole ? {page: () => whole(argument)} : TABS.get(tab);
  for (const [id, panel] of Object.entries(panels)) render($(`#${id}`), panel());
}

const {style} = document.documentElement;
style.colorScheme = localStorage.getItem('theme') ?? '';
$('#theme').onclick = () => {
  const opposite = matchMedia('(prefers-color-scheme: dark)').matches ? 'light' : 'dark';
  style.colorScheme = style.colorScheme === opposite ? '' : opposite;
  localStorage.setItem('theme', style.colorScheme);
};
for (const button of document.querySelectorAll('[data-view]')) {
  button.title = `SELECT * FROM isochron.${button.dataset.view};`;
  button.onclick = () => openAndRun(button.title);
}
$('#logout').onclick = logOut;
$('#filter').oninput = draw;
addEventListener('redraw', draw);
addEventListener('hashchange', () => {
  draw();
  scrollTo(0, 0);
});
watch(draw);
