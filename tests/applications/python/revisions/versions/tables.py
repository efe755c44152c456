import sqlalchemy as sa
from alembic import op
from sqlalchemy.dialects.postgresql import JSONB

revision, down_revision = "tables", None


def upgrade():
    authors = op.create_table(
        "authors",
        sa.Column("id", sa.Integer, primary_key=True),
        sa.Column("name", sa.String(20), nullable=False, unique=True, comment="As printed"),
    )
    op.create_table(
        "books",
        sa.Column("id", sa.Integer, sa.Identity(start=100), primary_key=True),
        sa.Column("author_id", sa.Integer, sa.ForeignKey("authors.id", ondelete="CASCADE")),
        sa.Column("state", sa.Enum("draft", "printed", name="state"), server_default="draft"),
        sa.Column("details", JSONB),
    )
    op.bulk_insert(authors, [{"name": "first"}])


def downgrade():
    op.drop_table("books")
    op.drop_table("authors")
    op.execute("DROP TYPE state")
