"""Looks inside the application's values."""

import dataclasses
from collections.abc import Iterator, Mapping
from typing import Any

from .models import is_pydantic_model
from .shapes import COLLECTIONS

SIMPLE = frozenset((str, int, float, bool, type(None)))


def attributes_of(value: Any) -> dict[str, Any] | None:
    """Gives the declared fields of a dataclass or a model, and None for any other value."""
    kind: Any = type(value)
    if is_pydantic_model(kind):
        return {name: vars(value).get(name) for name in kind.model_fields}
    if dataclasses.is_dataclass(kind):
        return {field.name: getattr(value, field.name, None) for field in dataclasses.fields(kind)}
    return None


def extras_of(value: Any) -> dict[str, Any]:
    return getattr(value, "__pydantic_extra__", None) or {}


def leaves_of(value: Any) -> Iterator[Any]:
    """Gives the parts that have no parts. Fields that JSON leaves out can form a cycle."""
    pending, seen = [value], set[int]()
    while pending:
        if type(part := pending.pop()) in SIMPLE:
            yield part
        elif id(part) not in seen:
            seen.add(id(part))
            if isinstance(part, COLLECTIONS):
                pending += part
            elif isinstance(part, Mapping):
                pending += part.values()
            elif (attributes := attributes_of(part)) is not None:
                pending += (attributes | extras_of(part)).values()
            else:
                yield part
