from django.conf import settings
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [migrations.swappable_dependency(settings.AUTH_USER_MODEL)]
    operations = [
        migrations.CreateModel("Note", [
            ("id", models.BigAutoField(primary_key=True)),
            ("owner", models.ForeignKey(settings.AUTH_USER_MODEL, models.CASCADE)),
            ("title", models.CharField(max_length=100)),
            ("body", models.TextField(default="")),
            ("obsolete", models.TextField(null=True)),
            ("views", models.IntegerField(default=0)),
        ]),
    ]
