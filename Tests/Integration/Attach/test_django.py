"""Django on attached databases, set up as in docs/reference/sqlite-sync.md."""

import django
from cluster import TIMEOUT, WRITES, ClusterTest
from django.conf import settings
from django.core.management import call_command
from django.db import connections, transaction
from django.db.migrations.loader import MigrationLoader
from django.db.models import F

OPTIONS = {"transaction_mode": "IMMEDIATE", "timeout": TIMEOUT, "init_command": "PRAGMA journal_mode = WAL"}
USER_TABLES = ["notes_user", "notes_group", "notes_membership"]

settings.configure(
    DATABASES={"default": {}, **{name: {"ENGINE": "django.db.backends.sqlite3", "OPTIONS": OPTIONS} for name in "ab"}},
    INSTALLED_APPS=["notes"])
django.setup()


class DjangoTests(ClusterTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(connections.close_all)
        self.models = {}
        for name in self.names:
            connections[name].settings_dict["NAME"] = self.path(name)
            self.migrate(name, "0001_initial")
        self.attach_all("--tables", ",".join([*USER_TABLES, "notes_note"]), "--counters", "notes_note.views")
        self.objects("a", "notes.Note").create(owner=self.sign_up("a", "pat", "staff"), title="first", body="text")
        self.await_rows("SELECT title FROM notes_note", [("first",)])

    def migrate(self, name, migration):
        """Migrates one database, and loads the models that its machine's version of the application has."""
        call_command("migrate", "notes", migration, database=name, verbosity=0)
        loader = MigrationLoader(None)
        self.models[name] = loader.project_state([("notes", migration)]).apps

    def objects(self, name, model):
        return self.models[name].get_model(model).objects.using(name)

    def sign_up(self, name, username, group):
        with transaction.atomic(using=name):
            user = self.objects(name, "notes.User").create(username=username)
            group = self.objects(name, "notes.Group").create(name=group)
            self.objects(name, "notes.Membership").create(user=user, group=group)
        return user

    def test_concurrent_sign_ups_keep_their_own_groups_and_notes(self):
        with self.partition():
            users = [self.sign_up("a", "alice", "admins"), self.sign_up("b", "bob", "guests")]
            for name, user in zip(self.names, users, strict=True):
                self.objects(name, "notes.Note").create(owner=user, title=f"by {user.username}")
        self.await_rows(
            """SELECT username, name, title FROM notes_user u JOIN notes_note ON owner_id = u.id
               JOIN notes_membership ON user_id = u.id JOIN notes_group g ON g.id = group_id ORDER BY username""",
            [("alice", "admins", "by alice"), ("bob", "guests", "by bob"), ("pat", "staff", "first")])

        def write(name):
            for number in range(WRITES):
                with transaction.atomic(using=name):
                    owner = self.objects(name, "notes.User").get(username={"a": "alice", "b": "bob"}[name])
                    self.objects(name, "notes.Note").create(owner=owner, title=f"{name} {number}")
                    self.objects(name, "notes.Note").filter(title="first").update(views=F("views") + 1)
            connections[name].close()

        self.concurrently(write)
        self.await_rows(
            """SELECT username, count(DISTINCT title), sum(views) FROM notes_user u JOIN notes_note ON owner_id = u.id
               GROUP BY username ORDER BY username""",
            [("alice", WRITES + 1, 0), ("bob", WRITES + 1, 0), ("pat", 1, 2 * WRITES)])
        self.objects("b", "notes.User").filter(username="alice").delete()
        self.await_rows("SELECT count(*) FROM notes_note", [(WRITES + 2,)])
        self.assert_healthy([*USER_TABLES, "notes_note"])

    def test_migrations_run_on_one_machine_after_the_other(self):
        with self.partition():
            self.objects("b", "notes.Note").update(title="edited")
            self.migrate("a", "0002_add_fields")
            self.objects("a", "notes.Note").update(pinned=True)
        self.await_log("a", "waiting for the same migrations")
        self.assertEqual(self.rows("a", "SELECT title FROM notes_note"), [("first",)])
        self.migrate("b", "0002_add_fields")
        self.await_rows("SELECT title, size, pinned FROM notes_note", [("edited", 4, 1)])

        self.migrate("b", "0003_remove_field")
        self.objects("a", "notes.Note").update(obsolete="dropped", views=F("views") + 1)
        self.await_log("b", "one side has dropped notes_note.obsolete")
        self.assertEqual(self.rows("b", "SELECT views FROM notes_note"), [(0,)])
        self.migrate("a", "0003_remove_field")
        self.await_rows("SELECT views FROM notes_note", [(1,)])

        # Here the renames happen unseen, and the command line keeps the old name.
        self.stop("a")
        self.migrate("a", "0004_rename")
        self.attach("a", "--tables", "notes_note", "--counters", "notes_note.views")
        self.resume("a", "local")
        self.eventually(lambda: self.status("a")["tables"], [*USER_TABLES, "notes_memo"])
        self.objects("a", "notes.Memo").update(views=F("views") + 1)
        self.objects("b", "notes.Note").update(body="under the old name", views=F("views") + 1)
        self.migrate("b", "0004_rename")
        self.resume("b", "local")
        self.await_rows("SELECT title, content, views FROM notes_memo", [("edited", "under the old name", 3)])
        self.assert_healthy([*USER_TABLES, "notes_memo"])
