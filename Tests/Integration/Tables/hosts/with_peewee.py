"""The application's data through peewee, which does not enforce foreign keys; a customer is an object in memory."""

import functools
import uuid
from typing import Any

import peewee

Refusal = peewee.IntegrityError
database = peewee.SqliteDatabase("app.db", timeout=30)


class Customer(database.Model):
    id = peewee.UUIDField(primary_key=True, default=uuid.uuid4)
    label = peewee.TextField()
    note = peewee.TextField(null=True)

    class Meta:
        table_name = "customers"


class Order(database.Model):
    id = peewee.UUIDField(primary_key=True, default=uuid.uuid4)
    label = peewee.TextField()
    customer = peewee.ForeignKeyField(Customer, column_name="customer")
    meant = peewee.TextField()

    class Meta:
        table_name = "orders"


class Page(database.Model):
    name = peewee.TextField(primary_key=True)
    hits = peewee.IntegerField()

    class Meta:
        table_name = "pages"


class Store:
    def __init__(self) -> None:
        self.connection, self.transaction = database.connection(), functools.partial(database.atomic, "IMMEDIATE")

    def create(self) -> None:
        database.create_tables([Customer, Order, Page])

    def load(self, key: str) -> Any:
        return Customer.get_by_id(key)

    def add_customer(self, label: str) -> str:
        return str(Customer.create(label=label).id.hex)

    def order(self, customer: Any, label: str, meant: str) -> None:
        Order.create(label=label, customer=customer, meant=meant)

    def note(self, customer: Any, text: str) -> None:
        customer.note = text
        customer.save()

    def delete(self, customer: Any) -> None:
        customer.delete_instance(recursive=True)

    def count(self) -> None:
        Page.update(hits=Page.hits + 1).execute()
