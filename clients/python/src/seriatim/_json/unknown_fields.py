"""Finds the members of a stored value that its type does not declare, and puts them back."""

from collections.abc import Container, Iterator
from typing import Any, NamedTuple

from .pairing import entries_of, field_of, form_of, items_of
from .shapes import Entries, Items, Shape, Struct


class Unknown(NamedTuple):
    """The unknown members of an object or an array, and of all inside it."""

    form: Shape
    members: dict[str, Any]
    inside: dict[Any, "Unknown"]  # By field, key or index.


def find_unknown(shape: Shape, value: Any, plain: Any) -> Unknown | None:
    """`value` is what the type has made of `plain`. It tells the members of a union apart."""
    form, members = form_of(shape, value, plain), {}
    inside: dict[Any, Unknown] = {}
    if isinstance(form, Struct) and isinstance(plain, dict):
        if not form.names.issuperset(plain) and form.extra == "ignore":
            members = {name: item for name, item in plain.items() if name not in form.names}
        for field in form.nested:
            part = plain.get(field.name_in(plain))
            if _may_have_unknown(field.shape, part) and (
                found := find_unknown(field.shape, field_of(value, field), part)
            ):
                inside[field] = found
    elif isinstance(form, Entries) and isinstance(plain, dict):
        for key, item, part in entries_of(value, plain):
            if found := find_unknown(form.item, item, part):
                inside[key] = found
    elif isinstance(form, Items) and isinstance(plain, list):
        # A set has not kept the order of the array.
        for index, one in enumerate(items_of(form, None if isinstance(value, (set, frozenset)) else value, plain)):
            if found := find_unknown(*one):
                inside[index] = found
    return Unknown(form, members, inside) if members or inside else None


def _may_have_unknown(shape: Shape, plain: Any) -> bool:
    """A short way for most fields: a flat object, or a collection of flat objects."""
    form, objects = shape.forms[0], (plain,)
    if len(shape.forms) > 1:
        return plain is not None
    if isinstance(form, Entries) and isinstance(plain, dict):
        shape, objects = form.item, tuple(plain.values())
    elif isinstance(form, Items) and isinstance(plain, list) and not form.is_fixed:
        shape, objects = form.items[0], tuple(plain)
    form = shape.forms[0]
    if len(shape.forms) > 1 or not isinstance(form, Struct) or form.nested:
        return True
    try:
        return not all(map(form.names.issuperset, objects))
    except TypeError:  # A validator has made the object from something else.
        return True


def put_back(
    unknown: Unknown, shape: Shape, value: Any, plain: Any, path: str, skipped: Container[str] = ()
) -> Iterator[tuple[str, bool]]:
    """Adds the members to the objects of `plain` that are still there, and of the same type.

    It gives the path of each such member with True, and of each member in an array with False.
    It leaves out the members whose paths are in `skipped`.
    """
    form = form_of(shape, value, plain)
    if form is not unknown.form:
        return
    if isinstance(form, Struct) and isinstance(plain, dict):
        for name, item in unknown.members.items():
            if name not in plain and f"{path}.{name}" not in skipped:
                plain[name] = item
                yield f"{path}.{name}", True
        for field, inner in unknown.inside.items():
            part = plain.get(field.name)
            yield from put_back(inner, field.shape, field_of(value, field), part, f"{path}.{field.name}", skipped)
    elif isinstance(form, Entries) and isinstance(plain, dict):
        for key, item, part in entries_of(value, plain):
            if key in unknown.inside:
                yield from put_back(unknown.inside[key], form.item, item, part, f"{path}.*", skipped)
    elif plain:
        yield from ((lost, False) for lost in _paths_in(unknown, path))


def _paths_in(unknown: Unknown, path: str) -> Iterator[str]:
    yield from (f"{path}.{name}" for name in unknown.members)
    for place, inner in unknown.inside.items():
        if isinstance(unknown.form, Struct):
            yield from _paths_in(inner, f"{path}.{place.name}")
        else:
            yield from _paths_in(inner, f"{path}.*" if isinstance(unknown.form, Entries) else f"{path}[]")
