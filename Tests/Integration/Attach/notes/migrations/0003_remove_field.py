from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("notes", "0002_add_fields")]
    operations = [
        migrations.RemoveField("Note", "obsolete"),
        migrations.AlterField("Note", "title", models.CharField(max_length=200)),
        migrations.AddIndex("Note", models.Index(fields=["title"], name="by_title")),
    ]
