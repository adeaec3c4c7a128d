"""Pairs the parts of a value with their shapes and their JSON."""

from collections.abc import Iterator, Mapping
from itertools import repeat
from typing import Any

from .shapes import ANY, COLLECTIONS, Entries, Field, Items, Shape, Struct


def form_of(shape: Shape, value: Any, plain: Any) -> Shape:
    """Gives the member of a union to which an object or an array belongs."""
    forms = shape.forms
    if len(forms) == 1:
        return forms[0]
    value = without_root(value)
    if isinstance(plain, list):
        arrays = [form for form in forms if isinstance(form, Items)]
        return max(arrays, key=lambda form: _fit_of_items(form, value)) if arrays else ANY
    if not isinstance(plain, dict):
        return ANY
    structs = [form for form in forms if isinstance(form, Struct)]
    for kind in type(value).__mro__:
        for struct in structs:
            if struct.kind is kind and kind is not dict:
                return struct
    fitting = [struct for struct in structs if struct.has_tags_of(plain)]
    if isinstance(value, Mapping):
        fitting = [struct for struct in fitting if _describes(struct, value)]
    return next(iter([*fitting, *(form for form in forms if isinstance(form, Entries))]), ANY)


def _fit_of_items(form: Items, value: Any) -> tuple[bool, bool]:
    first = next(iter(value), None) if isinstance(value, COLLECTIONS) else None
    kinds = [getattr(one, "kind", None) for one in next(form.positions()).forms]
    return type(first) in kinds, type(value) is form.make


def _describes(struct: Struct, value: Mapping[str, Any]) -> bool:
    required = {field.attribute for field in struct.fields if field.is_required}
    return issubclass(struct.kind, dict) and required <= value.keys() <= {field.attribute for field in struct.fields}


def without_root(value: Any) -> Any:
    """A RootModel of Pydantic has no level of its own in JSON."""
    while getattr(value, "__pydantic_root_model__", False) is True:
        value = value.root
    return value


def field_of(value: Any, field: Field) -> Any:
    value = without_root(value)
    return value.get(field.attribute) if isinstance(value, dict) else getattr(value, field.attribute, None)


def entries_of(value: Any, plain: dict[str, Any]) -> Iterator[tuple[Any, Any, Any]]:
    """Gives each key, value and plain value. A key such as a UUID has several spellings."""
    value = without_root(value)
    if not isinstance(value, Mapping):
        value = {}
    if len(value) == len(plain) and value.keys() != plain.keys():
        return zip(value, value.values(), plain.values(), strict=True)
    return zip(plain, map(value.get, plain), plain.values(), strict=True)


def items_of(form: Items, value: Any, plain: list[Any]) -> Iterator[tuple[Shape, Any, Any]]:
    """A validator can change the length. The values are then None."""
    value = without_root(value)
    is_parallel = isinstance(value, COLLECTIONS) and len(value) == len(plain)
    return zip(form.positions(), value if is_parallel else repeat(None), plain, strict=False)
