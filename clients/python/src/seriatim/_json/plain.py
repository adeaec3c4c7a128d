"""Turns a value into what the module `json` writes."""

import dataclasses
import functools
import json
from collections import deque
from collections.abc import Mapping
from datetime import date, time
from decimal import Decimal
from enum import Enum
from typing import Any
from uuid import UUID

from .contents import SIMPLE
from .models import is_pydantic_model
from .pydantic_shapes import shape_of_model
from .set_order import sort_sets


def plain_of(value: Any) -> Any:
    """Gives the value as dicts, lists, texts, numbers, booleans and None."""
    if type(value) in SIMPLE:
        return value
    if type(value) is list:
        return [plain_of(item) for item in value]
    if isinstance(value, Enum):
        return plain_of(value.value)
    if isinstance(value, (str, int, float)):
        return value
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return {name: plain_of(getattr(value, name)) for name in _field_names(value.__class__)}
    if isinstance(value, Mapping):
        members = {_name_of(key): plain_of(item) for key, item in value.items()}
        if len(members) < len(value) and not all(isinstance(key, str) for key in value):
            raise TypeError("two keys have the same text in JSON")
        return members
    if isinstance(value, set | frozenset):  # A repeat from another process needs the same bytes.
        return sorted(map(plain_of, value), key=json.dumps)
    if isinstance(value, list | tuple | deque):
        return [plain_of(item) for item in value]
    if isinstance(value, date | time):
        return value.isoformat()
    if isinstance(value, UUID | Decimal):
        return str(value)
    if is_pydantic_model(type(value)):
        plain = value.model_dump(mode="json", by_alias=True, round_trip=True)
        sort_sets(shape_of_model(value.__class__), value, plain)
        return plain
    raise TypeError(f"JSON can't hold a value of type {type(value).__name__}")


@functools.lru_cache(1024)
def _field_names(kind: Any) -> tuple[str, ...]:
    return tuple(field.name for field in dataclasses.fields(kind))


def _name_of(key: Any) -> str:
    name = key if isinstance(key, str) else plain_of(key)
    if not (isinstance(name, str) or type(name) is int):
        raise TypeError("the keys of a JSON object must be texts or integers")
    return name if isinstance(name, str) else str(name)
