// Starts the page: the tabs, the theme, and a redraw after each poll.
import {lockWaits, sessions, slowStatements} from './activity.js';
import {logOut} from './api.js';
import {clocks} from './clocks.js';
import {$, render} from './dom.js';
import {showEpsilon} from './experiments.js';
import {health, nodeCards} from './nodes.js';
import {operations, shardMap} from './shards.js';
import {openAndRun} from './sql.js';
import {state, watch} from './state.js';

// The panels of each tab, by the id of their element.
const TABS = new Map([
  ['#cluster', {nodes: nodeCards, shards: shardMap, clocks, master: operations}],
  ['#activity', {waits: lockWaits, sessions, slow: slowStatements}],
  ['#sql', {}],
]);

function draw() {
  const tab = TABS.has(location.hash) ? location.hash : '#cluster';
  const loaded = Boolean(state.self && state.views.nodes);
  for (const link of document.querySelectorAll('nav a')) link.ariaCurrent = link.hash === tab;
  for (const page of document.querySelectorAll('[data-tab]')) {
    page.hidden = !loaded || `#${page.dataset.tab}` !== tab;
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
  for (const [id, panel] of Object.entries(TABS.get(tab))) render($(`#${id}`), panel());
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
addEventListener('hashchange', draw);
watch(draw);
