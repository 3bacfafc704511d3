import sqlalchemy as sa
from alembic import op

revision, down_revision = "2", "1"


def upgrade():
    # Batch mode rebuilds the table.
    with op.batch_alter_table("customers") as table:
        table.drop_column("fax")
        table.add_column(sa.Column("plan", sa.String, nullable=False, server_default="free"))
    op.create_index("by_item", "orders", ["item"])
