"""The application's data through peewee, which does not enforce foreign keys; a customer is an object in memory."""

import functools
import sys
from typing import Any

import peewee
from playhouse.sqlite_ext import AutoIncrementField

Refusal = peewee.IntegrityError
database = peewee.SqliteDatabase("app.db", timeout=30)
Key = AutoIncrementField if "autoincrement" in sys.argv else peewee.AutoField


class Customer(database.Model):
    id = Key()
    label = peewee.TextField(unique="unique" in sys.argv)
    note = peewee.TextField(null=True)

    class Meta:
        table_name = "customers"


class Order(database.Model):
    id = Key()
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
    def __init__(self, options: list[str]) -> None:
        self.connection, self.transaction = database.connection(), functools.partial(database.atomic, "IMMEDIATE")

    def create(self) -> None:
        database.create_tables([Customer, Order, Page])

    def load(self, key: int) -> Any:
        return Customer.get_by_id(key)

    def add_customer(self, label: str) -> int:
        return int(Customer.create(label=label).id)

    def order(self, customer: Any, label: str, meant: str) -> int:
        Order.create(label=label, customer=customer, meant=meant)
        return 1

    def note(self, customer: Any, text: str) -> int:
        customer.note = text
        return int(customer.save())

    def delete(self, customer: Any) -> int:
        return int(customer.delete_instance(recursive=True))

    def count(self) -> None:
        Page.update(hits=Page.hits + 1).execute()
