"""The Alembic environment of docs/reference/sqlite-sync.md; the test passes the connection and the models."""

from alembic import context


def include_name(name, type_, parent_names):
    return not (type_ == "table" and name.startswith("mesh_"))


context.configure(
    connection=context.config.attributes["connection"], target_metadata=context.config.attributes["metadata"],
    include_name=include_name, render_as_batch=True, transactional_ddl=True)
with context.begin_transaction():
    context.run_migrations()
