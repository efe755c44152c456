// A library on Sequelize. Usage: sequelize_app.js first|second
import assert from 'node:assert/strict';
import { DataTypes, ForeignKeyConstraintError, Sequelize } from 'sequelize';

const { PGHOST: host, PGPORT: port, PGUSER: username, PGDATABASE: database } = process.env;
const db = new Sequelize({ dialect: 'postgres', host, port, username, database, logging: false });
const upgraded = process.argv[2] === 'second';
const Author = db.define('author', {
  name: { type: DataTypes.STRING(upgraded ? 80 : 20), allowNull: false, unique: true },
  ...(upgraded && { rank: { type: DataTypes.INTEGER, defaultValue: 7 } }),
});
const Book = db.define('book', {
  state: { type: DataTypes.ENUM('draft', 'printed'), defaultValue: 'draft' },
  details: DataTypes.JSONB,
  tags: DataTypes.ARRAY(DataTypes.TEXT),
}, { indexes: [{ fields: ['authorId'], where: { state: 'draft' } }] });
Author.hasMany(Book, { onDelete: 'CASCADE' });

async function first() {
  await db.sync();
  const books = [{ details: { pages: 300 }, tags: ['time'] }, { state: 'printed' }];
  const author = await db.transaction((transaction) =>
    Author.create({ name: 'a', books }, { include: Book, transaction }));
  assert.deepEqual([author.id, ...author.books.map((book) => book.id)], [1, 1, 2]);
  await assert.rejects(Book.create({ authorId: 99 }), ForeignKeyConstraintError);
  assert.equal((await Author.upsert({ name: 'a' }))[0].id, 1);
}

async function second() {
  await db.sync({ alter: true });
  const columns = await db.getQueryInterface().describeTable('books');
  assert.deepEqual(columns.state.special, ['draft', 'printed']);
  assert.equal(columns.state.defaultValue, 'draft');
  const long = { model: Book, where: { 'details.pages': 300 } };
  const author = await Author.findOne({ include: long });
  assert.deepEqual([author.rank, author.books.map((book) => book.tags)], [7, [['time']]]);
  await author.destroy();
  assert.equal(await Book.count(), 0);
  await db.drop({ cascade: true });
  assert.deepEqual(await db.getQueryInterface().showAllTables(), []);
}

await { first, second }[process.argv[2]]();
await db.close();
