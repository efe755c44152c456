// Number formats and the small parts that several panels share.
import {$, h, render} from './dom.js';

const NODE_COLOURS = ['accent', 'blue', 'violet', 'amber', 'muted', 'text'];
export const HISTORY_MS = 120_000;

const round = (number) => Number(number.toPrecision(3)).toLocaleString('en');
export const count = (number) => Math.round(number).toLocaleString('en');
export const plural = (number, noun) => `${count(number)} ${noun}${number === 1 ? '' : 's'}`;
export const sum = (rows, value) => rows.reduce((total, row) => total + value(row), 0);
export const clockTime = (ms) => new Date(ms).toLocaleTimeString('en-GB');
export const dateTime = (time) => new Date(time).toLocaleString('sv'); // 2026-12-31 23:59:59
export const rate = (number) => (number >= 10 ? count(number) : String(+number.toFixed(2)));
export const seconds = (number) => (number === 0 ? '0' : duration(1000 * number));
export const colourOf = (node) =>
  `color: var(--${NODE_COLOURS[(node - 1) % NODE_COLOURS.length]});`;

export function duration(ms) {
  if (ms < 1) return `${Math.round(Math.max(ms, 0) * 1000)} µs`;
  if (ms < 1000) return `${round(ms)} ms`;
  if (ms >= 7_200_000) return `${round(ms / 3_600_000)} h`;
  return ms < 120_000 ? `${round(ms / 1000)} s` : `${count(ms / 60_000)} min`;
}

export function bytes(number) {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(number, 1)) / 3));
  return `${round(number / 1000 ** power)} ${['B', 'kB', 'MB', 'GB', 'TB'][power]}`;
}

// Rounds up to 1, 2 or 5 times a power of ten, so that an axis rarely changes.
export function axisEnd(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].find((factor) => factor * power >= value) * power;
}

export const axis = (...labels) => h('.axis', labels.map((label) => h('small', label)));
export const empty = (text) => h('p.empty', text);
export const shownOf = (shown, all, noun) =>
  all > shown && h('p', h('small', `Showing ${count(shown)} of ${plural(all, noun)}.`));

export const table = (names, rows) => h('.scroll', h('table',
  h('thead', h('tr', names.map((name) => h('th', name)))),
  h('tbody', rows.map((row) => h('tr', row.map((value) => h('td', value)))))));

// The time that charts cover. It grows while the page collects its first samples.
export const chartSpan = () => Math.min(Math.max(performance.now(), 10_000), HISTORY_MS);

// Draws [node, samples] pairs over chartSpan(), from 0 to `top`.
export function chart(series, top) {
  const x = (sample) => 100 + (100 * (sample.time - Date.now())) / chartSpan();
  const lines = series.map(([node, all]) => {
    const samples = all.filter((sample) => x(sample) >= 0);
    if (samples.length === 0) return null;
    const points = samples.map((s) => `${x(s)},${100 - (100 * s.value) / top}`).join(' ');
    const area = `${x(samples[0])},100 ${points} ${x(samples.at(-1))},100`;
    const style = colourOf(node);
    return [h('polygon', {points: area, style}), h('polyline', {points, style})];
  });
  return h('svg.chart', {viewBox: '0 0 100 100', preserveAspectRatio: 'none'}, lines);
}

// Shows `content` beside the pointer, until the pointer leaves the element.
export function showTip({clientX, clientY}, content) {
  const side = (place, size) => (place > size / 2 ? 'calc(-100% - 14px)' : '14px');
  render($('#tip'), content);
  $('#tip').style.cssText = `left: ${clientX}px; top: ${clientY}px; ` +
    `translate: ${side(clientX, innerWidth)} ${side(clientY, innerHeight)}`;
}
for (const event of ['pointerout', 'hashchange']) addEventListener(event, () => render($('#tip')));

let toastTimer;
export function toast(text) {
  $('#toast').textContent = text;
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => $('#toast').replaceChildren(), 5000);
}
