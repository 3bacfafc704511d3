from django.db import migrations, models
from django.db.models.functions import Length


def fill_size(apps, editor):
    apps.get_model("notes", "Note").objects.using(editor.connection.alias).update(size=Length("body"))


class Migration(migrations.Migration):
    dependencies = [("notes", "0001_initial")]
    operations = [
        migrations.AddField("Note", "size", models.IntegerField(null=True)),
        migrations.RunPython(fill_size, migrations.RunPython.noop),
        # Django rebuilds the table for a field with a default.
        migrations.AddField("Note", "pinned", models.BooleanField(default=False)),
    ]
