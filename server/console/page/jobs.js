// Jobs, backups, schedules, replication slots, and the readers that hold old versions.
import {actionButton, bar, card, list, numeric, viewButton, whenLoaded} from './cards.js';
import {h} from './dom.js';
import {query} from './fetched.js';
import {nodeLink} from './links.js';
import {bytes, count, dateTime, duration} from './widgets.js';

const TONES = {
  running: 'good', succeeded: 'muted', cancelled: 'muted', holding: 'good', reserved: 'good',
  failing: 'bad', failed: 'bad', lost: 'bad',
};

const badge = (state) => state && h(`span.badge.${TONES[state] ?? 'warn'}`, state);
const plain = (name, title = name) => [title, (row) => row[name]];
const moment = (name, title = name) => [title, (row) => row[name] && dateTime(row[name])];
const wrapped = (name) => [name, (row) => h('.wrap', row[name])];
const since = (time, end) => (end ? Date.parse(end) : Date.now()) - Date.parse(time);

const viewCard = (title, view, order, none, columns) => card(title, viewButton(view),
  whenLoaded(query(`SELECT * FROM ${view} ORDER BY ${order}`, 3000),
    (rows) => list(view, rows, columns, {none})));

function progress({phase, done, total, finished}) {
  if (finished) return null;
  if (!total) return [phase, done > 0 && ` ${count(done)}`];
  const share = Math.min(1, done / total);
  return [phase, ` ${count(100 * share)} %`, bar(share)];
}

function jobButtons({id, state, description}) {
  const verbs = {running: ['Pause', 'Cancel'], paused: ['Resume', 'Cancel']}[state] ?? [];
  return verbs.map((verb) => actionButton(`${verb} job`, `${verb} job ${id}: ${description}?`,
    `SELECT isochron.${verb.toLowerCase()}_job(${id})`));
}

// The jobs of the last day that have failed, unless the same work has succeeded since.
export const failedJobs = () => query("SELECT id FROM isochron.jobs j WHERE state = 'failed' " +
  "AND finished > now() - interval '1 day' AND NOT EXISTS (SELECT FROM isochron.jobs WHERE " +
  "state = 'succeeded' AND description = j.description AND finished > j.finished)", 30_000);

export const jobs = () => [
  viewCard('Jobs', 'isochron.jobs', 'finished DESC, created DESC', 'No job has run.', [
    plain('id'), plain('kind'),
    ['description', (job) => h('.wrap', job.description, h('p.bad', job.error))],
    ['state', (job) => badge(job.state)], ['progress', progress],
    ['on', (job) => nodeLink(job.node)], moment('created'),
    numeric('took', (job) => since(job.created, job.finished), duration), ['', jobButtons],
  ]),
  viewCard('Backups', 'isochron.backups', 'as_of DESC',
    h('span.warn', 'This cluster has no backup. Take one with isochron backup --to PLACE.'), [
      moment('as_of', 'as of'), numeric('age', (row) => since(row.as_of), duration),
      ['kind', (row) => [row.kind, row.encrypted && ', encrypted']], plain('scope'),
      wrapped('place'), numeric('rows', (row) => row.rows),
      numeric('size', (row) => row.bytes, bytes), wrapped('warning'),
    ]),
  viewCard('Schedules', 'isochron.schedules', 'next_run', 'Nothing is scheduled.', [
    plain('name'), wrapped('description'), plain('every'), moment('next_run', 'next run'),
    plain('last_job', 'last job'),
  ]),
  viewCard('Change streams', 'pg_replication_slots', 'slot_name', 'There is no replication slot.', [
    plain('slot_name', 'slot'), plain('database'), plain('plugin'),
    ['reader', (slot) => (slot.active ? 'connected' : h('span.warn', 'none'))],
    plain('confirmed_flush_lsn', 'confirmed'), ['history', (slot) => badge(slot.wal_status)],
  ]),
  viewCard('Holds on history', 'isochron.history_holds', 'held_from', 'There is no hold.', [
    wrapped('name'), plain('kind'), numeric('age', (row) => since(row.held_from), duration),
    moment('ends'), ['state', (row) => badge(row.state)],
  ]),
];
