import sqlalchemy as sa
from alembic import context, op

revision, down_revision = "changes", "tables"


def upgrade():
    op.alter_column("authors", "name", type_=sa.String(80))
    op.add_column("authors", sa.Column("rank", sa.Integer))
    op.execute("UPDATE authors SET rank = id")
    op.alter_column("authors", "rank", nullable=False)
    op.create_index("ix_books_author_id", "books", ["author_id"])
    if context.get_tag_argument() == "fail":
        op.execute("SELECT 1 / 0")


def downgrade():
    op.drop_index("ix_books_author_id")
    op.drop_column("authors", "rank")
    op.alter_column("authors", "name", type_=sa.String(20))
