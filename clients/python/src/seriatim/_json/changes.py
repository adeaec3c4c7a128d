"""Refuses a value that would come back changed. An error names the path, but no value."""

import dataclasses
import math
from collections import deque
from collections.abc import Callable, Iterator, Mapping
from datetime import datetime
from decimal import Decimal
from typing import Any, NamedTuple

from .contents import SIMPLE, Path, attributes_of, extras_of, leaves_of, text_of_path
from .shapes import COLLECTIONS, Shape, Struct

_ABSENT = object()
_SEQUENCES = (list, tuple, deque)


class _Change(NamedTuple):
    path: Path
    value: Any
    read: Any
    is_private: bool = False


def check_unchanged(name: str, value: Any, read: Any, read_again: Callable[[], Any]) -> None:
    """Raises TypeError if a part comes back with another class, and else ValueError."""
    changes = list(_changes(value, read, (), set()))
    if any(change.is_private for change in changes):  # Each instance has its own lock or clock.
        generated = {change.path for change in _changes(read, read_again(), (), set()) if change.is_private}
        changes = [change for change in changes if change.path not in generated]
    if changes:
        raise _error_of(name, changes[0])


def check_leaves(name: str, value: Any, write: Callable[[Any], object] = id) -> None:
    """Names the part that JSON can't hold, or for which `write` raises TypeError."""
    for path, leaf in leaves_of(value):
        place = text_of_path(name, path)
        if isinstance(leaf, float) and not math.isfinite(leaf):
            raise ValueError(f"{place} is NaN or infinite, which JSON can't hold; use None or a text") from None
        if any("\ud800" <= one <= "\udfff" for text in (leaf, *path) if isinstance(text, str) for one in text):
            raise ValueError(f"{place} is not valid Unicode; encode such a text, for example in Base64") from None
        try:
            write(leaf)
        except TypeError as error:
            raise TypeError(f"{place}: {error}") from None


def compares_all_fields(shape: Shape) -> bool:
    """True if `==` notices each change, because no class of the type decides what it compares."""
    for kind in (one.kind for one in shape.reach if isinstance(one, Struct)):
        if dataclasses.is_dataclass(kind) and not all(field.compare for field in dataclasses.fields(kind)):
            return False
        code = getattr(kind.__eq__, "__code__", None)
        if code and code.co_filename != "<string>" and not kind.__eq__.__module__.startswith("pydantic."):
            return False
    return True


def is_equal(value: Any, read: Any) -> bool | None:
    """None if the class has no `==`, or one that raises, as that of an array does."""
    kind: Any = type(value)
    try:
        return None if kind.__eq__ is object.__eq__ and value is not read else bool(value == read)
    except Exception:
        return None


def _changes(value: Any, read: Any, path: Path, seen: set[tuple[int, int]]) -> Iterator[_Change]:
    if type(value) in SIMPLE and type(read) in SIMPLE and value == read:
        return
    if (pair := (id(value), id(read))) in seen:  # Fields that JSON leaves out can form a cycle.
        return
    if (parts := _parts(value, read)) is None:
        is_same_text = isinstance(value, (datetime, Decimal, float)) and str(value) == str(read)
        verdict = is_equal(value, read)
        if not (verdict or (type(value) is type(read) and (is_same_text or verdict is None))):
            yield _Change(path, value, read)
        return
    seen.add(pair)
    own, others = parts
    for key in own | others:
        yield from _changes(own.get(key, _ABSENT), others.get(key, _ABSENT), (*path, key), seen)
    for key, item in (getattr(value, "__pydantic_private__", None) or {}).items():
        if any(_changes(item, getattr(read, key, _ABSENT), (), seen)):
            yield _Change((*path, key), item, None, is_private=True)
    seen.remove(pair)


def _parts(value: Any, read: Any) -> tuple[dict[Any, Any], dict[Any, Any]] | None:
    """None if the two have no parts, or parts of different kinds."""
    if isinstance(value, Mapping) and isinstance(read, Mapping):
        return dict(value), dict(read)
    if isinstance(value, _SEQUENCES) and isinstance(read, _SEQUENCES):
        return dict(enumerate(value)), dict(enumerate(read))
    if isinstance(value, COLLECTIONS) and isinstance(read, (set, frozenset)):
        return ({}, {}) if len(value) == len(read) and all(item in value for item in read) else None
    if _class_of(value) is not _class_of(read):
        return None
    if (fields := attributes_of(value)) is not None:
        return fields | extras_of(value), {name: getattr(read, name, None) for name in fields} | extras_of(read)
    if hasattr(value, "__dict__") and is_equal(value, read) is None:
        return vars(value), vars(read)
    return None


def _class_of(value: Any) -> object:
    """Pydantic makes a subclass for the arguments of a generic model."""
    return getattr(type(value), "__pydantic_generic_metadata__", {}).get("origin") or type(value)


def _error_of(name: str, change: _Change) -> Exception:
    place, value, read = text_of_path(name, change.path), change.value, change.read
    check_leaves(place, value)
    if change.is_private:
        return ValueError(f"{place} is private, so it would be lost; make it a field, or a cached_property")
    if hasattr(value, "get_secret_value"):
        return ValueError(f"{place} is a secret, so it would be lost; give it a serializer, or declare it as str")
    if read is _ABSENT:
        return TypeError(f"{place} would be lost; declare it, and use keys that are texts or of the declared type")
    if value is _ABSENT or type(value) is type(read) or read is None:
        return ValueError(f"{place} would be read as another value; check its validators, serializers and `exclude`")
    if attributes_of(value) is None and attributes_of(read) is not None:
        return TypeError(f"{place}: expected {type(read).__name__}, not {type(value).__name__}")
    remedy = "declare its type, and give each class of a union a field with its own Literal"
    return TypeError(f"{place}: a {type(value).__name__} would be read as {type(read).__name__}; {remedy}")
