"""The application's data through Django, with the settings of the guide; a customer is an object in memory."""

import copy
import uuid
from typing import Any

import django
from django.conf import settings
from django.db import IntegrityError, connection, models, transaction

Refusal = IntegrityError
OPTIONS = {"transaction_mode": "IMMEDIATE", "timeout": 30}
settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "app.db", "OPTIONS": OPTIONS}},
    INSTALLED_APPS=[__name__],
)
django.setup()


class Customer(models.Model):
    id = models.UUIDField(primary_key=True, default=uuid.uuid4)
    label = models.TextField()
    note = models.TextField(null=True)

    class Meta:
        db_table = "customers"


class Order(models.Model):
    id = models.UUIDField(primary_key=True, default=uuid.uuid4)
    label = models.TextField()
    customer = models.ForeignKey(Customer, models.CASCADE, db_column="customer")
    meant = models.TextField()

    class Meta:
        db_table = "orders"


class Page(models.Model):
    name = models.TextField(primary_key=True)
    hits = models.IntegerField()

    class Meta:
        db_table = "pages"


class Store:
    def __init__(self) -> None:
        connection.ensure_connection()
        self.connection, self.transaction = connection.connection, transaction.atomic

    def create(self) -> None:
        with connection.schema_editor() as editor:
            for model in (Customer, Order, Page):
                editor.create_model(model)

    def load(self, key: str) -> Any:
        return Customer.objects.get(pk=key)

    def add_customer(self, label: str) -> str:
        return str(Customer.objects.create(label=label).pk.hex)

    def order(self, customer: Any, label: str, meant: str) -> None:
        Order.objects.create(label=label, customer=customer, meant=meant)

    def note(self, customer: Any, text: str) -> None:
        customer.note = text
        customer.save()

    def delete(self, customer: Any) -> None:
        # Django takes the id from the object that it deletes.
        copy.copy(customer).delete()

    def count(self) -> None:
        Page.objects.update(hits=models.F("hits") + 1)
