// A library on Drizzle. Usage: drizzle_app.js first|second
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { isNull, relations, TransactionRollbackError } from 'drizzle-orm';
import { drizzle } from 'drizzle-orm/node-postgres';
import { migrate } from 'drizzle-orm/node-postgres/migrator';
import { integer, jsonb, pgEnum, pgTable, serial, text } from 'drizzle-orm/pg-core';

const state = pgEnum('state', ['draft', 'printed']);
const authors = pgTable('authors', { id: serial().primaryKey(), name: text() });
const books = pgTable('books', {
  id: integer().primaryKey().generatedAlwaysAsIdentity(),
  author: integer(),
  state: state(),
  details: jsonb(),
});
const ofAuthors = relations(authors, ({ many }) => ({ books: many(books) }));
const ofBooks = relations(books, ({ one }) => ({
  writer: one(authors, { fields: [books.author], references: [authors.id] }),
}));
const db = drizzle({ connection: {}, schema: { authors, books, ofAuthors, ofBooks } });

async function first() {
  await db.transaction(async (tx) => {
    const [{ id }] = await tx.insert(authors).values([{ name: 'a' }, { name: 'b' }]).returning();
    await tx.insert(books).values({ author: id, details: { pages: 300 } });
    await assert.rejects(tx.transaction(async (nested) => {
      await nested.delete(authors);
      nested.rollback();
    }), TransactionRollbackError);
  });
}

async function second() {
  const found = await db.query.authors.findMany({ with: { books: true }, orderBy: authors.id });
  assert.deepEqual(found, [
    { id: 1, name: 'a', books: [{ id: 1, author: 1, state: 'draft', details: { pages: 300 } }] },
    { id: 2, name: 'b', books: [] },
  ]);
  assert.equal((await db.query.books.findFirst({ with: { writer: true } })).writer.name, 'a');
  await db.delete(authors);
  assert.equal(await db.$count(books, isNull(books.author)), 1);
}

await migrate(db, { migrationsFolder: fileURLToPath(new URL('drizzle', import.meta.url)) });
await { first, second }[process.argv[2]]();
await db.$client.end();
