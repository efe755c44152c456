// The controls of the page: they choose a story, and play, pause and step through it.
import { drawClocks, drawCluster, drawDiagram, drawLogs, escaped } from './pictures.js';
import { questionOf } from './questions.js';
import { Reel, seconds } from './reel.js';

const PRIMER = 'Each step is one message or one decision. A ballot is one attempt to lead. ' +
  'A replica lends its lease vote to one candidate at a time, for a few seconds. ' +
  'A value is chosen, for ever, when a majority has accepted it.';
const UNLIKE_LAMPORT = " Lamport's acceptor has no lease, and would promise any higher ballot.";

const element = id => document.getElementById(id);
const stories = JSON.parse(element('stories').textContent);
const stillness = matchMedia('(prefers-reduced-motion: reduce)');

let reel;
let position = 0;  // In steps. It moves towards `target`, which is whole.
let target = 0;
let playing = false;
let pending;  // The timer of the next move.

const lastStep = () => reel.steps.length - 1;
const hasNextStory = () => element('story').selectedIndex + 1 < stories.length;

// Returns the heading and the explanation of a step.
function wordsOf(step) {
  const { from, to, label, meaning } = step.event;
  switch (step.phase) {
    case 'sent':
      return [`${from} sends ${label} to ${step.events.map(one => one.to).join(', ')}`,
        step.event.detail.includes('vote is taken') ? meaning + UNLIKE_LAMPORT : meaning];
    case 'arrived': {
      const delay = ((step.time - step.event.time) * 1000).toFixed(1);
      return [`${to} gets ${label} from ${from}, after ${delay} ms`,
        reel.effectsOf(step).join(' ')];
    }
    case 'lost':
      return [`${label} from ${from} does not reach ${to}`, 'The sender cannot know that.'];
    case 'sentence':
      return step === reel.steps[0]
        ? ['Press Step, or the right arrow key',
          reel.story.violated && reel.story.rule ? `This run lacks ${reel.story.rule}` : PRIMER]
        : ['', label];
    case 'verdict':
      return [reel.story.violated ? 'A guarantee is broken' : 'The end',
        reel.story.rule || reel.story.sentences.at(-2)];
    default:
      return [from === to ? `${from}: ${label}` : `${from} to ${to}: ${label}`, meaning];
  }
}

function draw() {
  const step = reel.steps[Math.floor(position)];
  const state = reel.stateAt(reel.timeAt(position), step.shard);
  const [heading, explanation] = wordsOf(step);
  const shard = reel.shards.length > 1 && step.event.shard && `shard ${step.event.shard}`;
  const detail = [shard, step.event.detail].filter(Boolean).join('; ');
  const diagram = drawDiagram(reel, position, element('diagram').clientWidth);
  const parts = {
    step: `<h2>${escaped(heading)}</h2><small>${escaped(detail)}</small>${escaped(explanation)}`,
    sentence: escaped(step.sentence),
    time: `true time <b>${seconds(state.time)} s</b>`,
    count: `${Math.floor(position)} / ${lastStep()}`,
    cluster: drawCluster(reel, state, position),
    logs: drawLogs(reel, state),
    clocks: drawClocks(reel, state),
    diagram: diagram.markup,
    play: playing ? 'Pause' : 'Play',
    next: target === lastStep() && hasNextStory() ? 'Next story →' : 'Step →',
  };
  for (const [id, markup] of Object.entries(parts)) {
    if (element(id).innerHTML !== markup) element(id).innerHTML = markup;
    element(id).hidden = !markup;
  }
  element('diagram').style.height = `${diagram.height}px`;
  element('sentence').className = step.phase === 'verdict' && reel.story.violated ? 'bad' : '';
  element('position').value = position;
  element('back').disabled = target === 0;
  element('next').disabled = target === lastStep() && !hasNextStory();
}

// Pauses at a step.
function jump(step) {
  clearTimeout(pending);
  playing = false;
  position = target = Math.max(0, Math.min(step, lastStep()));
  draw();
}

// Moves to the next step. A long wait takes longer, so that the votes are seen to run out.
function advance() {
  const from = target++;
  const speed = Number(element('speed').value);
  const gap = reel.steps[target].time - reel.steps[from].time;
  const length = stillness.matches ? 0 : 450 * Math.log1p(3 * gap / reel.usualDelay) / speed;
  const begin = performance.now();
  const move = () => {
    const spent = performance.now() - begin;
    position = spent < length ? from + spent / length : target;
    playing &&= position < lastStep();
    draw();
    const rest = { sentence: 3000, arrived: 500 }[reel.steps[target].phase] ?? 1100;
    if (position < target) pending = setTimeout(move, 16);
    else if (playing) pending = setTimeout(advance, rest / speed);
  };
  move();
}

function stepForward() {
  jump(target);
  if (target < lastStep()) return advance();
  if (hasNextStory()) openNextStory();
}

function openNextStory() {
  element('story').selectedIndex++;
  openStory();
}

function togglePlay() {
  if (playing) return jump(target);
  jump(target === lastStep() ? 0 : target);
  playing = true;
  advance();
}

// Cuts the story with the present filters, and goes to the first step from `time` on.
function load(time) {
  reel = new Reel(stories[element('story').selectedIndex], {
    paxos: element('paxos').checked,
    routine: element('routine').checked,
    shard: Number(element('shard').value),
  });
  element('position').max = lastStep();
  element('sentences').innerHTML = reel.story.sentences.map(sentence => {
    const step = reel.steps.findIndex(one => one.sentence === sentence);
    return `<li ${step < 0 ? '' : `data-step="${step}"`}>${escaped(sentence)}</li>`;
  }).join('');
  jump(reel.steps.findLastIndex(step => step.time < time) + 1);
}

function openStory() {
  const story = stories[element('story').selectedIndex];
  // A story about transactions is easier to follow without the replication of each entry.
  element('paxos').checked =
    !story.events.some(event => /^(Access|Read|Commit)$/.test(event.label));
  element('shard').replaceChildren(new Option('all', 0));
  load(0);
  element('shard').append(...reel.shards.map(shard => new Option(shard)));
  element('shards').hidden = reel.shards.length < 2;
  element('rule').textContent = story.rule;
  element('title').textContent = story.title;
  element('skip').hidden = !hasNextStory();
  document.title = `Isochron: ${story.title}`;
}

const KEYS = {
  ArrowRight: stepForward,
  ArrowLeft: () => jump(target - 1),
  ' ': togglePlay,
  Home: () => jump(0),
  End: () => jump(lastStep()),
};

document.addEventListener('keydown', event => {
  const modified = event.altKey || event.ctrlKey || event.metaKey;
  const operates = event.key === ' ' && event.target.matches('select, [type=checkbox]');
  if (!KEYS[event.key] || modified || operates) return;
  event.preventDefault();
  KEYS[event.key]();
});
document.addEventListener('click', event => {
  const step = event.target.closest('[data-step]')?.dataset.step;
  if (step) jump(Number(step));
});
window.addEventListener('resize', draw);
element('back').onclick = KEYS.ArrowLeft;
element('next').onclick = stepForward;
element('skip').onclick = openNextStory;
element('play').onclick = togglePlay;
element('position').oninput = event => jump(Number(event.target.value));
element('story').onchange = openStory;
for (const id of ['paxos', 'routine', 'shard']) {
  element(id).onchange = () => load(reel.timeAt(position));
}
element('story').append(...stories.map(story => new Option(questionOf(story.title))));
openStory();
