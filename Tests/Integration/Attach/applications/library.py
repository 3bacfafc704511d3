"""Django with django-mptt and django-taggit: library.py DATABASE [SEED] makes a seed's edits, and prints everything."""

import random
import sys

import django
from django.apps import apps
from django.conf import settings
from django.core.management import call_command
from django.db import transaction

OPTIONS = {"transaction_mode": "IMMEDIATE", "timeout": 20, "init_command": "PRAGMA journal_mode = WAL"}
settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": sys.argv[1], "OPTIONS": OPTIONS}},
    INSTALLED_APPS=["django.contrib.contenttypes", "mptt", "taggit", "shelf"],
    DEFAULT_AUTO_FIELD="django.db.models.AutoField",
)
django.setup()
shelves = apps.get_model("shelf.Shelf").objects

for seed in sys.argv[2:]:
    call_command("migrate", run_syncdb=True, verbosity=0)
    rng = random.Random(seed)
    for number in range(15):
        with transaction.atomic():
            shelf = shelves.create(name=f"{seed}-{number}", parent=rng.choice([None, *shelves.order_by("id")]))
            shelf.tags.add(rng.choice(["old", "new", "rare"]))
            moved, target = (rng.choice(shelves.order_by("id")) for _ in range(2))
            if not target.is_descendant_of(moved, include_self=True):
                moved.move_to(target)
            elif moved.is_leaf_node() and moved != shelf:
                moved.delete()

with transaction.atomic():
    for shelf in shelves.all():
        print(shelf.id, shelf.name, [each.name for each in shelf.get_ancestors()], sorted(shelf.tags.names()))
