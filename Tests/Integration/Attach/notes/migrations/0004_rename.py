from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("notes", "0003_remove_field")]
    operations = [
        migrations.RenameField("Note", "body", "content"),
        migrations.RenameModel("Note", "Memo"),
    ]
