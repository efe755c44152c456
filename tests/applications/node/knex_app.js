// A library on knex. Usage: knex_app.js first|second
import assert from 'node:assert/strict';
import knex from 'knex';

const migrations = {
  '1_tables': {
    up: (db) => db.schema
      .createTable('authors', (table) => {
        table.increments();
        table.string('name', 20).notNullable().unique().comment('As printed');
        table.timestamps(true, true);
      })
      .createTable('books', (table) => {
        table.increments();
        table.integer('author_id').references('authors.id').onDelete('CASCADE').index();
        table.enu('state', ['draft', 'printed']).defaultTo('draft');
        table.jsonb('details');
      }),
    down: (db) => db.schema.dropTable('books').dropTable('authors'),
  },
  '2_changes': {
    async up(db) {
      await db.schema.alterTable('authors', (table) => {
        table.string('name', 80).notNullable().alter();
        table.integer('rank');
      });
      await db('authors').update({ rank: db.ref('id') });
      await db.schema.createView('drafts', (view) => view.as(db('books').where('state', 'draft')));
    },
    down: (db) => db.schema.dropView('drafts'),
  },
};
const migrationSource = {
  getMigrations: async () => Object.keys(migrations),
  getMigrationName: (name) => name,
  getMigration: (name) => migrations[name],
};
const db = knex({ client: 'pg', connection: {}, migrations: { migrationSource } });

async function first() {
  await db.migrate.up();
  // The pool opens a connection for each insert. The ids still have no gaps.
  const added = await Promise.all([...'abcde'].map((name) => db('authors').insert({ name }, 'id')));
  assert.deepEqual(added.map(([row]) => row.id).sort(), [1, 2, 3, 4, 5]);
  await db.transaction(async (tx) => {
    await tx('books').insert([{ author_id: 1, details: { pages: 300 } }, { author_id: 2 }]);
    const orphan = tx.transaction((nested) => nested('books').insert({ author_id: 99 }));
    await assert.rejects(orphan, { code: '23503' });
  });
}

async function second() {
  assert.deepEqual(await db.migrate.latest(), [2, ['2_changes']]);
  assert.equal((await db('authors').columnInfo('name')).maxLength, 80);
  const long = db('drafts').whereJsonSupersetOf('details', { pages: 300 });
  assert.deepEqual(await long.join('authors', 'authors.id', 'author_id').pluck('rank'), [1]);
  await db('authors').where('id', 1).delete();
  assert.deepEqual(await db('drafts').pluck('id'), [2]);
  await db.migrate.rollback({}, true);
  assert.equal(await db.schema.hasTable('books'), false);
}

await { first, second }[process.argv[2]]();
await db.destroy();
