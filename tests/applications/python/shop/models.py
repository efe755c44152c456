from django.db import models


class Product(models.Model):
    name = models.CharField(max_length=80, unique=True)
    price = models.DecimalField(max_digits=8, decimal_places=2)
    details = models.JSONField(default=dict)
    slug = models.SlugField(default="")

    class Meta:
        constraints = [models.CheckConstraint(check=models.Q(price__gte=0), name="not_negative")]


class Order(models.Model):
    customer = models.ForeignKey("auth.User", models.CASCADE)
    products = models.ManyToManyField(Product)
    paid = models.BooleanField(default=False)
    address = models.GenericIPAddressField(null=True)

    class Meta:
        constraints = [
            models.UniqueConstraint(
                fields=["customer"], condition=models.Q(paid=False), name="cart"
            )
        ]
