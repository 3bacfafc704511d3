from django.db import models
from mptt.models import MPTTModel, TreeForeignKey
from taggit.managers import TaggableManager


class Shelf(MPTTModel):
    name = models.CharField(max_length=40, unique=True)
    parent = TreeForeignKey("self", null=True, on_delete=models.CASCADE, related_name="children")
    tags = TaggableManager()
