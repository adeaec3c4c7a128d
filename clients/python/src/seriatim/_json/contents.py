"""Looks inside the application's values."""

import dataclasses
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from .models import is_pydantic_model
from .shapes import COLLECTIONS

SIMPLE = frozenset((str, int, float, bool, type(None)))
Path = tuple[Any, ...]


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


def leaves_of(value: Any) -> Iterator[tuple[Path, Any]]:
    """Gives the parts that have no parts. Fields that JSON leaves out can form a cycle."""
    pending: deque[tuple[Path, Any]] = deque([((), value)])
    seen = set[int]()
    while pending:
        path, part = pending.popleft()
        if type(part) in SIMPLE or (inner := _parts_of(part)) is None:
            yield path, part
        elif id(part) not in seen:
            seen.add(id(part))
            pending += [((*path, key), item) for key, item in inner]


def text_of_path(name: str, path: Path) -> str:
    text = name + "".join(f"[{key}]" if type(key) is int else f".{key}" for key in path)
    return text.encode(errors="backslashreplace").decode()


def _parts_of(value: Any) -> Iterable[tuple[Any, Any]] | None:
    if isinstance(value, COLLECTIONS):
        return enumerate(value)
    if isinstance(value, Mapping):
        return value.items()
    attributes = attributes_of(value)
    return None if attributes is None else (attributes | extras_of(value)).items()
