"""Checks of the program's arguments. Python itself refuses only unknown keywords."""

from collections.abc import Iterable, Mapping
from typing import Any, TypeVar

from ._errors import BadTypeError, require

Kind = TypeVar("Kind")
_INSTEAD_OF = {"compact": "keep the last value as a step's state", "filter": "use an `if` in the handler"}


class _Omitted(str):
    def __repr__(self) -> str:
        return "<omitted>"


OMITTED: str = _Omitted()
"""The default of a name whose absence widens a call. No variable holds it by accident."""


def unreadable(name: str, wanted: str, value: object) -> BadTypeError:
    """It names only the type, because the value can be a secret."""
    return BadTypeError("INVALID_ARGUMENT", f"`{name}` must be {wanted}, not {type(value).__name__}")


def refuse_unbuilt(names: Iterable[str]) -> None:
    """Gives a hint for the options that other brokers have."""
    for name in names:
        if name in _INSTEAD_OF:
            raise BadTypeError("INVALID_ARGUMENT", f"there is no option `{name}`: {_INSTEAD_OF[name]}")


def instance_of(kind: type[Kind], value: object, name: str) -> Kind:
    if not isinstance(value, kind):
        raise unreadable(name, f"of the type {kind.__name__}", value)
    return value


def flag_of(value: object, name: str) -> bool:
    """The text "false" would count as true."""
    if value is True or value is False:
        return value
    raise unreadable(name, "True or False", value)


def count_of(value: object, name: str, least: int = 0, most: int = 2**53 - 1) -> int:
    if not isinstance(value, int) or isinstance(value, bool):
        raise unreadable(name, "a whole number", value)
    require(least <= value <= most, f"`{name}` must be {least:,} to {most:,}, not {value}")
    return value


def name_of(value: object, name: str, code: str = "INVALID_ARGUMENT") -> str:
    """Refuses None and "". Only an omitted name becomes the empty one of the protocol."""
    if value is OMITTED:
        return ""
    if not isinstance(value, str):
        raise BadTypeError(code, f"`{name}` must be a name, not {type(value).__name__}")
    require(value, f"`{name}` must not be empty", code)
    return value


def list_of(value: Any, name: str) -> list[Any]:
    """A text or a dict would pass for a list of its letters or keys."""
    if type(value) is list:
        return value
    if isinstance(value, str | bytes | bytearray | Mapping) or not hasattr(value, "__iter__"):
        raise unreadable(name, "a list", value)
    return list(value)
