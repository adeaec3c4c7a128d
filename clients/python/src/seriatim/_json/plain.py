"""Turns a value into what the module `json` writes, and refuses what would not come back."""

import dataclasses
import functools
import json
import math
from collections import deque
from collections.abc import Callable, Iterable, Mapping
from datetime import date, time
from decimal import Decimal
from enum import Enum
from typing import Any
from uuid import UUID

from .contents import SIMPLE, leaves_of
from .models import has_part, is_pydantic_model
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
        if _may_hide_floats(value.__class__):
            check_finite(type(value).model_dump, value)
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


def check_finite(dump: Callable[..., Any], value: Any) -> None:
    """Pydantic writes NaN and infinity as null."""
    try:
        dumped = dump(value, round_trip=True)
    except TypeError:  # A set of models would become a set of dicts.
        dumped = value
    if any(isinstance(leaf, float) and not math.isfinite(leaf) for leaf in leaves_of(dumped)):
        raise ValueError("JSON can't hold NaN or infinity")


@functools.lru_cache(1024)
def _may_hide_floats(model: Any) -> bool:
    """A field of type float keeps its value in `model_dump`."""
    return has_part(model.__pydantic_core_schema__)


def check_classes(value: Any, parsed: Any) -> None:
    """Raises TypeError if a part of the value comes back as an object of another class."""
    if type(parsed) in SIMPLE:
        return
    is_record = dataclasses.is_dataclass(parsed)
    if (is_record or is_pydantic_model(type(parsed))) and not isinstance(value, type(parsed)):
        if not (dataclasses.is_dataclass(value) or is_pydantic_model(type(value))):
            raise TypeError(f"expected {type(parsed).__name__}, not {type(value).__name__}")
        names = f"{type(value).__name__} would be read as {type(parsed).__name__}"
        raise TypeError(f"a {names}; in a union, give each class a field with its own Literal")
    pairs: Iterable[tuple[Any, Any]] = ()
    if is_record:
        pairs = ((getattr(value, name), getattr(parsed, name)) for name in _field_names(parsed.__class__))
    elif isinstance(parsed, dict) and isinstance(value, Mapping):
        if not parsed.keys() <= value.keys():
            raise TypeError("the keys of a JSON object must be texts, or of the declared type")
        pairs = ((value[key], item) for key, item in parsed.items())
    elif isinstance(parsed, set | frozenset):
        pairs = zip(sorted(value, key=_text_of), sorted(parsed, key=_text_of), strict=False)
    elif isinstance(parsed, list | tuple | deque):
        pairs = zip(sorted(value, key=_text_of) if isinstance(value, set | frozenset) else value, parsed, strict=False)
    for pair in pairs:
        check_classes(*pair)


def _text_of(value: Any) -> str:
    return json.dumps(plain_of(value))
