from django.db import migrations, models
from django.db.models.functions import Lower


def fill_slugs(apps, _):
    apps.get_model("shop", "Product").objects.update(slug=Lower("name"))


class Migration(migrations.Migration):
    dependencies = [("shop", "0001_tables")]
    operations = [
        migrations.AlterField("Product", "name", models.CharField(max_length=80, unique=True)),
        migrations.AlterField(
            "Product", "price", models.DecimalField(max_digits=8, decimal_places=2)
        ),
        migrations.AddField("Product", "slug", models.SlugField(default="")),
        migrations.RunPython(fill_slugs, migrations.RunPython.noop),
        migrations.AddConstraint(
            "Product", models.CheckConstraint(check=models.Q(price__gte=0), name="not_negative")
        ),
        migrations.AddConstraint("Order", models.UniqueConstraint(
            fields=["customer"], condition=models.Q(paid=False), name="cart"
        )),
    ]
