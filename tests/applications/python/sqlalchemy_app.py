"""A library on SQLAlchemy and Alembic. Usage: sqlalchemy_app.py first|second"""

import os
import sys
import unittest

import sqlalchemy as sa
from alembic import command
from alembic.autogenerate import compare_metadata
from alembic.config import Config
from alembic.migration import MigrationContext
from sqlalchemy import orm
from sqlalchemy.dialects.postgresql import JSONB, insert

Base = orm.declarative_base()


class Author(Base):
    __tablename__ = "authors"
    id = sa.Column(sa.Integer, primary_key=True)
    name = sa.Column(sa.String(80), nullable=False, unique=True, comment="As printed")
    rank = sa.Column(sa.Integer, nullable=False)
    books = orm.relationship("Book", order_by="Book.id", passive_deletes="all")


class Book(Base):
    __tablename__ = "books"
    id = sa.Column(sa.Integer, sa.Identity(start=100), primary_key=True)
    author_id = sa.Column(sa.ForeignKey("authors.id", ondelete="CASCADE"), index=True)
    state = sa.Column(sa.Enum("draft", "printed", name="state"), server_default="draft")
    details = sa.Column(JSONB)


engine = sa.create_engine("postgresql://")
config = Config(attributes={"engine": engine})
config.set_main_option("script_location", os.path.join(os.path.dirname(__file__), "revisions"))
check = unittest.TestCase()


def first():
    with check.assertRaises(sa.exc.DataError):
        command.upgrade(config, "head", tag="fail")
    check.assertEqual([], sa.inspect(engine).get_table_names())
    command.upgrade(config, "tables")
    command.upgrade(config, "head")
    with orm.Session(engine) as session, session.begin():
        books = [Book(details={"pages": 300}), Book(state="printed")]
        session.add(Author(name="second", rank=2, books=books))
        with check.assertRaises(sa.exc.IntegrityError), session.begin_nested():
            session.add(Book(author_id=99))
        upsert = insert(Author).values(name="first", rank=0)
        session.execute(upsert.on_conflict_do_update(index_elements=["name"], set_={"rank": 7}))


def second():
    command.upgrade(config, "head")
    with engine.connect() as connection:
        options = {"compare_type": True, "compare_server_default": True}
        context = MigrationContext.configure(connection, opts=options)
        check.assertEqual([], compare_metadata(context, Base.metadata))
    with orm.Session(engine) as session, session.begin():
        authors = session.query(Author).options(orm.joinedload("books")).order_by(Author.id).all()
        check.assertEqual(
            [(1, 7, []), (2, 2, [(100, "draft"), (101, "printed")])],
            [(a.id, a.rank, [(book.id, book.state) for book in a.books]) for a in authors],
        )
        long_books = session.query(Book.id).filter(Book.details["pages"].as_integer() > 200)
        check.assertEqual(100, long_books.scalar())
        session.delete(authors[1])
        check.assertEqual(0, session.query(Book).count())
    command.downgrade(config, "base")
    check.assertEqual(["alembic_version"], sa.inspect(engine).get_table_names())


{"first": first, "second": second}[sys.argv[1]]()
