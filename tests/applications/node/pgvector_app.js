// Stores and searches embeddings with pgvector's own client. Usage: pgvector_app.js first|second
import assert from 'node:assert/strict';
import knex from 'knex';
import pg from 'pg';
import { SparseVector } from 'pgvector';
import 'pgvector/knex';
import pgvector from 'pgvector/pg';

const db = knex({ client: 'pg', connection: {} });
const first = process.argv[2] === 'first';
if (first) {
  await db.schema.createExtensionIfNotExists('vector');
  await db.schema.createTable('items', (table) => {
    table.integer('id').primary();
    table.vector('embedding', 3);
    table.halfvec('half', 3);
    table.sparsevec('sparse', 3);
    table.index(db.raw('embedding vector_l2_ops'), 'nearby', 'hnsw');
  });
}

const client = new pg.Client();
await client.connect();
await pgvector.registerTypes(client);
for (let id = first ? 0 : 1; id < 40; id += 2) {
  const vector = [id, 0, 0.5];
  await client.query('INSERT INTO items VALUES ($1, $2, $3, $4)',
    [id, pgvector.toSql(vector), pgvector.toSql(vector), new SparseVector(vector)]);
}

const target = [10.25, 1, 0];
const expected = first ? [10, 12, 8] : [10, 11, 9];
const query = ['SELECT * FROM items ORDER BY embedding <-> $1 LIMIT 3', [pgvector.toSql(target)]];
const { rows } = await client.query(...query);
assert.deepEqual(rows.map((row) => row.id), expected);
for (const stored of [rows[0].embedding, rows[0].half, rows[0].sparse.toArray()]) {
  assert.deepEqual(stored, [10, 0, 0.5]);
}
const built = db('items').orderBy(db.l2Distance('embedding', target)).limit(3);
assert.deepEqual(await built.pluck('id'), expected);
await assert.rejects(client.query(query[0], [pgvector.toSql([1, 2])]), { code: '22000' });

await client.end();
await db.destroy();
