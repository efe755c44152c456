"""A shop on Django, with users and sessions. Usage: django_app.py first|second"""

import io
import os
import sys
import tempfile
import unittest
from decimal import Decimal

import django
from django.apps import apps
from django.conf import settings
from django.core.management import call_command
from django.db import IntegrityError, connection, transaction
from django.db.models import F, Sum

settings.configure(
    DATABASES={
        "default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}
    },
    INSTALLED_APPS=[
        *(f"django.contrib.{name}" for name in ("admin", "auth", "contenttypes", "sessions")),
        "django.contrib.sites",
        "shop",
    ],
    DEFAULT_AUTO_FIELD="django.db.models.AutoField",
    SECRET_KEY="for tests",
    USE_TZ=True,
)
django.setup()
User, Product, Order = map(apps.get_model, ("auth.User", "shop.Product", "shop.Order"))
check = unittest.TestCase()


def manage(*command):
    output = io.StringIO()
    call_command(*command, stdout=output)
    return output.getvalue()


def first():
    check.assertEqual([(1, "clock", 10)], list(Product.objects.values_list("id", "slug", "price")))
    with transaction.atomic():
        # Django's foreign keys are deferred, so an order may come before its customer.
        order = Order.objects.create(customer_id=1, address="192.0.2.1")
        customer = User.objects.create_user("customer")
        watch = Product.objects.create(name="Watch", price="2.50", details={"hands": [1, 2]})
        order.products.add(1, watch)
        with check.assertRaisesRegex(IntegrityError, "cart"), transaction.atomic():
            Order.objects.create(customer=customer)
    check.assertEqual((1, 1, 2), (order.id, customer.id, watch.id))
    with check.assertRaisesRegex(IntegrityError, "foreign key"), transaction.atomic():
        Order.objects.create(customer_id=99)
    with check.assertRaisesRegex(IntegrityError, "not_negative"):
        Product.objects.update(price=F("price") - 5)
    check.assertEqual(watch, Product.objects.get(details__hands__1=2))
    check.assertEqual(watch, Product.objects.get(details__contains={"hands": [1]}))
    with transaction.atomic():
        order = Order.objects.select_for_update(skip_locked=True).get(paid=False)
        order.paid = True
        order.save()


def second():
    customer = User.objects.annotate(spent=Sum("order__products__price")).get(order__paid=True)
    check.assertEqual(Decimal("12.50"), customer.spent)
    check.assertIn("order = models.ForeignKey(ShopOrder", manage("inspectdb"))
    with connection.cursor() as cursor:
        sequences = connection.introspection.get_sequences(cursor, "shop_order")
    check.assertEqual(["shop_order_id_seq"], [sequence["name"] for sequence in sequences])

    with tempfile.NamedTemporaryFile(suffix=".json") as fixture:
        manage("dumpdata", "shop", "auth.User", "--output", fixture.name)
        manage("flush", "--no-input")
        check.assertFalse(Product.objects.exists())
        manage("loaddata", fixture.name)
    check.assertEqual(3, Product.objects.create(name="Dial", price=1).id)
    check.assertEqual(4, customer.delete()[0])

    manage("migrate", "shop", "zero")
    check.assertNotIn("shop_order", connection.introspection.table_names())


check.assertEqual(sys.argv[1] == "second", "No migrations to apply" in manage("migrate"))
{"first": first, "second": second}[sys.argv[1]]()
