"""Gives the sets in Pydantic's JSON the same order in each process, so that ids work."""

import json
from datetime import datetime, time, timedelta
from decimal import Decimal
from typing import Any
from uuid import UUID

from .contents import attributes_of, extras_of, leaves_of
from .pairing import entries_of, field_of, form_of, items_of, without_root
from .pydantic_shapes import shape_of_model
from .shapes import ANY, Entries, Items, Shape, Struct, links_to

_ANY_ITEMS = Items(list, [ANY])


def sort_sets(shape: Shape, value: Any, plain: Any) -> bool:
    """Sorts the arrays in `plain` whose order depends on the process. True if one has changed."""
    if not (isinstance(plain, (dict, list)) and shape.may_have_sets):
        return False
    form = form_of(shape, value, plain)
    if form in shape.forms and any(link.has_writer for link in links_to(shape, form)):
        return False
    if getattr(form, "kind", None) is Any and hasattr(value, "__pydantic_core_schema__"):
        if (root := without_root(value)) is not value:
            return sort_sets(ANY, root, plain)
        return sort_sets(shape_of_model(value.__class__), value, plain)
    changes = [sort_sets(*part) for part in _parts(form, value, plain)]
    value = without_root(value)
    is_set = isinstance(value, (set, frozenset)) and isinstance(plain, list)
    if is_set and not all(_has_stable_hash(leaf) for _, leaf in leaves_of(value)):
        before = list(plain)
        plain.sort(key=json.dumps)  # type: ignore[union-attr]
        changes.append(plain != before)
    return any(changes)


def _parts(form: Shape, value: Any, plain: Any) -> list[tuple[Shape, Any, Any]]:
    if isinstance(plain, list):
        return list(items_of(form if isinstance(form, Items) else _ANY_ITEMS, value, plain))
    if isinstance(form, Struct):
        parts = [(one.shape, field_of(value, one), plain.get(one.name)) for one in form.fields]
        return parts + [(ANY, item, plain.get(name)) for name, item in extras_of(value).items()]
    shape = form.item if isinstance(form, Entries) else ANY
    return [(shape, item, part) for _, item, part in entries_of(attributes_of(without_root(value)) or value, plain)]


def _has_stable_hash(leaf: Any) -> bool:
    """A set of these has one order in all processes. Stored ids depend on it, so it stays."""
    if isinstance(leaf, (datetime, time)):
        return leaf.tzinfo is not None
    return isinstance(leaf, (int, float, Decimal, UUID, timedelta))
