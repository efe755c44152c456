"""A Django application with relations, JSON and constraints."""
