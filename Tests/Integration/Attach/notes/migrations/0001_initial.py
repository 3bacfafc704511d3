import uuid

from django.db import migrations, models


def key():
    return "id", models.UUIDField(primary_key=True, default=uuid.uuid4)


class Migration(migrations.Migration):
    operations = [
        migrations.CreateModel("User", [key(), ("username", models.CharField(max_length=100))]),
        migrations.CreateModel("Group", [key(), ("name", models.CharField(max_length=100))]),
        migrations.CreateModel("Membership", [
            key(),
            ("user", models.ForeignKey("notes.User", models.CASCADE)),
            ("group", models.ForeignKey("notes.Group", models.CASCADE)),
        ]),
        migrations.CreateModel("Note", [
            key(),
            ("owner", models.ForeignKey("notes.User", models.CASCADE)),
            ("title", models.CharField(max_length=100)),
            ("body", models.TextField(default="")),
            ("obsolete", models.TextField(null=True)),
            ("views", models.IntegerField(default=0)),
        ]),
    ]
