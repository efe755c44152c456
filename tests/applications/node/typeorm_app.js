// A library on TypeORM. Usage: typeorm_app.js first|second
import assert from 'node:assert/strict';
import { DataSource, EntitySchema, JsonContains } from 'typeorm';

const upgraded = process.argv[2] === 'second';
const states = ['draft', 'printed', ...(upgraded ? ['sold'] : [])];
const Author = new EntitySchema({
  name: 'author',
  columns: {
    id: { type: 'int', primary: true, generated: true },
    name: { type: 'varchar', length: 20, unique: true, comment: 'As printed' },
    created: { type: 'timestamptz', createDate: true },
    ...(upgraded && { rank: { type: 'int', default: 7 } }),
  },
  relations: {
    books: { type: 'one-to-many', target: 'book', inverseSide: 'author', cascade: true },
  },
});
const Book = new EntitySchema({
  name: 'book',
  columns: {
    id: { type: 'uuid', primary: true, generated: 'uuid' },
    state: { type: 'enum', enum: states, default: 'draft' },
    details: { type: 'jsonb', default: {} },
  },
  relations: { author: { type: 'many-to-one', target: 'author', onDelete: 'CASCADE' } },
  indices: [{ columns: ['state'] }],
});
const db = await new DataSource({ type: 'postgres', entities: [Author, Book] }).initialize();

async function first() {
  const books = [{ details: { pages: 300 } }, { state: 'printed' }];
  const author = await db.transaction((manager) => manager.save(Author, { name: 'a', books }));
  assert.equal(author.id, 1);
  await assert.rejects(db.manager.insert(Book, { author: { id: 99 } }), { code: '23503' });
}

async function second() {
  await db.manager.update(Book, { details: JsonContains({ pages: 300 }) }, { state: 'sold' });
  const [author] = await db.manager.find(Author, { relations: { books: true }, take: 1 });
  assert.equal(author.rank, 7);
  assert.deepEqual(author.books.map((book) => book.state).sort(), ['printed', 'sold']);
  await db.manager.delete(Author, author.id);
  assert.equal(await db.manager.count(Book), 0);
  await db.dropDatabase();
  assert.deepEqual(await db.query("SELECT to_regclass('book') AS book"), [{ book: null }]);
}

// TypeORM derives its migration from the catalog. Afterwards it must find no difference.
await db.synchronize();
assert.deepEqual((await db.driver.createSchemaBuilder().log()).upQueries, []);
await { first, second }[process.argv[2]]();
await db.destroy();
