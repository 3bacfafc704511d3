"""SQLAlchemy and Alembic on attached databases, set up as in docs/reference/sqlite-sync.md."""

import io
import pathlib
import re
import uuid

import sqlalchemy as sa
from alembic import command
from alembic.config import Config
from cluster import TIMEOUT, WRITES, ClusterTest
from sqlalchemy.ext.automap import automap_base
from sqlalchemy.orm import Session

TABLES = ["customers", "orders"]


def create_engine(path, foreign_keys):
    engine = sa.create_engine(f"sqlite:///{path}", connect_args={"timeout": TIMEOUT}, poolclass=sa.NullPool)

    @sa.event.listens_for(engine, "connect")
    def connect(connection, record):
        connection.isolation_level = None
        connection.execute("PRAGMA journal_mode = WAL")
        connection.execute(f"PRAGMA foreign_keys = {foreign_keys}")

    @sa.event.listens_for(engine, "begin")
    def begin(connection):
        connection.exec_driver_sql("BEGIN IMMEDIATE")

    return engine


class SQLAlchemyTests(ClusterTest):
    def setUp(self):
        super().setUp()
        self.engines = {name: create_engine(self.path(name), "ON") for name in self.names}
        self.models = {}
        for name in self.names:
            self.upgrade(name, "1")
        self.attach_all("--tables", ",".join(TABLES), "--counters", "customers.visits")
        self.order("a", "pat", "lamp")
        self.await_rows("SELECT item FROM orders", [("lamp",)])

    def alembic(self, name, action, *arguments):
        config = Config(stdout=io.StringIO())
        config.set_main_option("script_location", str(pathlib.Path(__file__).parent / "revisions"))
        # With foreign keys, rebuilding a table would delete the rows that refer to it.
        with create_engine(self.path(name), "OFF").begin() as connection:
            metadata = self.models[name].metadata if name in self.models else None
            config.attributes.update(connection=connection, metadata=metadata)
            action(config, *arguments)
        return config.stdout.getvalue()

    def upgrade(self, name, revision):
        """Migrates one database, and maps the classes that its machine's version of the application has."""
        self.alembic(name, command.upgrade, revision)
        self.models[name] = automap_base()
        self.models[name].prepare(autoload_with=self.engines[name], reflection_options={"only": TABLES})

    def order(self, name, customer, item):
        classes = self.models[name].classes
        with Session(self.engines[name]) as session, session.begin():
            buyer = classes.customers(id=customer, name=customer)
            session.add(classes.orders(id=uuid.uuid4().hex, item=item, customers=buyer))

    def update(self, name, /, **values):
        customers = self.models[name].classes.customers
        with Session(self.engines[name]) as session, session.begin():
            session.execute(sa.update(customers).filter_by(id="pat").values(visits=customers.visits + 1, **values))

    def test_concurrent_orders_stay_with_their_customers(self):
        def write(name):
            for number in range(WRITES):
                self.order(name, f"{name} {number}", f"for {name} {number}")
                self.update(name)

        with self.partition():
            for name in self.names:
                self.order(name, name, f"for {name}")
        self.concurrently(write)
        self.await_rows(
            "SELECT count(DISTINCT name) FROM orders JOIN customers c ON c.id = customer_id AND item = 'for ' || name",
            [(2 * WRITES + 2,)])
        self.await_rows("SELECT name, visits FROM customers WHERE visits > 0", [("pat", 2 * WRITES)])
        with self.engines["b"].begin() as connection:
            connection.execute(sa.text("DELETE FROM customers WHERE name LIKE 'a%'"))
        self.await_rows("SELECT count(*) FROM orders", [(WRITES + 2,)])
        self.assert_healthy(TABLES)

    def test_migrations_run_on_one_machine_after_the_other(self):
        with self.partition():
            self.update("b", fax="1234", name="Pat")
            self.upgrade("a", "2")
            # A write before the triggers are back would pause syncing.
            triggers = "SELECT count(*) > 0 FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = 'customers'"
            self.await_rows(triggers, [(1,)])
            self.update("a", plan="paid")
        self.upgrade("b", "2")
        self.await_rows("SELECT name, plan, visits FROM customers", [("Pat", "paid", 2)])

        self.upgrade("b", "3")
        self.update("a", name="Patricia")
        self.upgrade("a", "3")
        self.await_rows("SELECT full_name, plan, visits FROM customers", [("Patricia", "paid", 3)])
        self.update("b", full_name="Pat Smith")
        self.await_rows("SELECT full_name, item FROM customers JOIN orders", [("Pat Smith", "lamp")])
        self.assertIn("No new upgrade operations detected", self.alembic("a", command.check))
        self.assert_healthy(TABLES)

    def test_a_write_that_is_seen_together_with_its_migration_can_be_restored(self):
        self.stop("a")
        self.update("b", fax="1234")
        self.upgrade("a", "2")
        self.update("a", plan="paid")
        with self.partition():
            self.attach("a")
            answer = self.resume("a", "local")
        self.await_log("b", "one side has dropped customers.fax")
        # The migration might compute the plan from the fax number, and only b has the latest one.
        self.upgrade("b", "2")
        self.await_rows("SELECT plan, visits FROM customers", [("free", 2)])
        conflict = re.search(r"(\d+): customers 'pat': plan was also 'paid'", self.command("a", "--conflicts"))
        self.assertIsNotNone(conflict, self.logs())
        self.command("a", "--restore", conflict[1])
        self.await_rows("SELECT plan, visits FROM customers", [("paid", 2)])
        self.assert_healthy(TABLES)
        self.assertIn("the first values of customers.plan count as a backfill", answer + self.log("a"))
