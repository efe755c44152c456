from django.db import migrations, models


def add_product(apps, _):
    apps.get_model("shop", "Product").objects.create(name="Clock", price=10)


def key():
    return models.AutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")


class Migration(migrations.Migration):
    dependencies = [("auth", "0001_initial")]
    operations = [
        migrations.CreateModel("Product", [
            ("id", key()),
            ("name", models.CharField(max_length=20, unique=True)),
            ("price", models.IntegerField()),
            ("details", models.JSONField(default=dict)),
        ]),
        migrations.CreateModel("Order", [
            ("id", key()),
            ("customer", models.ForeignKey("auth.User", models.CASCADE)),
            ("products", models.ManyToManyField("shop.Product")),
            ("paid", models.BooleanField(default=False)),
            ("address", models.GenericIPAddressField(null=True)),
        ]),
        migrations.RunPython(add_product, migrations.RunPython.noop),
    ]
