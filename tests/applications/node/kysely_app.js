// A library on kysely. Usage: kysely_app.js first|second
import assert from 'node:assert/strict';
import { Kysely, Migrator, PostgresDialect, sql } from 'kysely';
import { jsonArrayFrom } from 'kysely/helpers/postgres';
import pg from 'pg';

const migrations = {
  '1_tables': {
    async up({ schema }) {
      await schema.createType('state').asEnum(['draft', 'printed']).execute();
      await schema.createTable('authors')
        .addColumn('id', 'serial', (column) => column.primaryKey())
        .addColumn('name', 'text', (column) => column.notNull())
        .execute();
      await schema.createTable('books')
        .addColumn('id', 'integer', (column) => column.generatedAlwaysAsIdentity().primaryKey())
        .addColumn('author_id', 'integer', (column) => column.references('authors.id'))
        .addColumn('state', sql`state`, (column) => column.defaultTo('draft'))
        .execute();
    },
  },
  '2_changes': {
    up: ({ schema }) =>
      schema.createIndex('names').unique().on('authors').expression(sql`lower(name)`).execute(),
  },
};
const db = new Kysely({ dialect: new PostgresDialect({ pool: new pg.Pool() }) });

async function migrateTo(name) {
  const provider = { getMigrations: async () => migrations };
  const { error, results } = await new Migrator({ db, provider }).migrateTo(name);
  assert.ifError(error);
  return results.map((result) => result.migrationName);
}

async function first() {
  assert.deepEqual(await migrateTo('1_tables'), ['1_tables']);
  await db.transaction().execute(async (tx) => {
    const [{ id }] = await tx.insertInto('authors').values({ name: 'A' }).returning('id').execute();
    const books = [{ author_id: id }, { author_id: id, state: 'printed' }];
    await tx.insertInto('books').values(books).execute();
  });
  await assert.rejects(db.deleteFrom('authors').execute(), { code: '23503' });
}

async function second() {
  // Three instances start at once. An advisory lock lets only one of them migrate.
  const applied = await Promise.all([1, 2, 3].map(() => migrateTo('2_changes')));
  assert.deepEqual(applied.flat(), ['2_changes']);
  await db.insertInto('authors').values({ name: 'a' })
    .onConflict((conflict) => conflict.expression(sql`lower(name)`).doUpdateSet({ name: 'a' }))
    .execute();
  const books = db.selectFrom('books').select(['id', 'state'])
    .whereRef('author_id', '=', 'authors.id').orderBy('state', 'desc');
  assert.deepEqual(
    await db.selectFrom('authors').select(['name', jsonArrayFrom(books).as('books')]).execute(),
    [{ name: 'a', books: [{ id: 2, state: 'printed' }, { id: 1, state: 'draft' }] }]);
  const table = (await db.introspection.getTables()).find(({ name }) => name === 'books');
  assert.deepEqual(
    table.columns.map((column) => [column.dataType, column.isAutoIncrementing]),
    [['int4', true], ['int4', false], ['state', false]]);
}

await { first, second }[process.argv[2]]();
await db.destroy();
