import sqlalchemy as sa
from alembic import op

revision, down_revision = "1", None


def upgrade():
    op.create_table(
        "customers", sa.Column("id", sa.String, primary_key=True), sa.Column("name", sa.String, nullable=False),
        sa.Column("fax", sa.String), sa.Column("visits", sa.Integer, nullable=False, server_default="0"))
    op.create_table(
        "orders", sa.Column("id", sa.String, primary_key=True), sa.Column("item", sa.String),
        sa.Column("customer_id", sa.String, sa.ForeignKey("customers.id", ondelete="CASCADE"), nullable=False))
