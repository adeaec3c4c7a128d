"""Finds the shape of a type from its annotations."""

import dataclasses
import typing
from collections import Counter, OrderedDict, abc, deque
from datetime import date, datetime, time
from decimal import Decimal
from enum import Enum
from types import NoneType, UnionType
from typing import Annotated, Any, Literal, TypeVar
from uuid import UUID

from .models import is_pydantic_model
from .pydantic_shapes import shape_of_model
from .shapes import ANY, Choice, Entries, Field, Items, Link, Scalar, Shape, Struct

_SCALARS = (NoneType, bool, int, float, str, datetime, date, time, UUID, Decimal)
_ARRAYS: dict[object, type] = {
    **{kind: kind for kind in (list, tuple, set, frozenset, deque)},
    **dict.fromkeys((abc.Sequence, abc.MutableSequence, abc.Collection, abc.Iterable), list),
    **dict.fromkeys((abc.Set, abc.MutableSet), set),
}
_MAPS: dict[object, type] = {dict: dict, abc.Mapping: dict, abc.MutableMapping: dict, OrderedDict: OrderedDict}
# By name, because `typing_extensions` has its own.
_QUALIFIERS = ("Final", "Required", "NotRequired", "ReadOnly")

Variables = dict[Any, Shape]


def shape_of(kind: Any) -> Shape:
    """An unknown type raises TypeError, at the latest when somebody follows the link to it."""
    return _Shapes().of(kind, {})


class _Shapes:
    def __init__(self) -> None:
        self._links: dict[object, Link] = {}

    def of(self, kind: Any, variables: Variables) -> Shape:
        origin, arguments = typing.get_origin(kind) or kind, typing.get_args(kind)
        if kind is Any or kind is object:
            return ANY
        if isinstance(kind, TypeVar):
            return variables.get(kind, ANY)
        if arguments and _is_qualifier(origin):
            return self.of(arguments[0], variables)
        if hasattr(kind, "__supertype__"):
            return self.of(kind.__supertype__, variables)
        if kind is None or kind in _SCALARS or (isinstance(kind, type) and issubclass(kind, Enum)):
            return Scalar(NoneType if kind is None else kind)
        if origin is Literal:
            return Scalar(Literal, arguments)
        if is_pydantic_model(kind):
            return Link(lambda: shape_of_model(kind), model=kind)
        parts = [self.of(one, variables) for one in arguments if one is not ...]
        if origin in (typing.Union, UnionType):
            return Choice(parts)
        if origin in _ARRAYS:
            return Items(_ARRAYS[origin], parts or [ANY], origin is tuple and bool(parts) and ... not in arguments)
        if origin in _MAPS:
            return Entries(_MAPS[origin], *(parts or [ANY, ANY]))
        if origin is Counter:
            return Entries(Counter, parts[0] if parts else ANY, Scalar(int))
        # An argument might not be hashable, and unions in different orders are equal.
        given = [one if isinstance(one, type) else repr(one) for one in arguments]
        key = (origin, *given, *(variables.get(one) for one in getattr(kind, "__parameters__", ())))
        return self._links.setdefault(key, Link(lambda: self._named(origin, parts)))

    def _named(self, kind: Any, parts: list[Shape]) -> Shape:
        variables = dict(zip(getattr(kind, "__parameters__", ()), parts, strict=False))
        if type(kind).__name__ == "TypeAliasType":
            return self.of(kind.__value__, variables)
        if isinstance(kind, type) and dataclasses.is_dataclass(kind):
            return self._dataclass(kind, self._members(kind, variables))
        if hasattr(kind, "__required_keys__"):
            return self._typed_dict(kind, self._members(kind, variables))
        if hasattr(kind, "_fields") and hasattr(kind, "_make"):
            member = self._members(kind, variables)
            return Items(kind._make, [member(name) for name in kind._fields], is_fixed=True)
        raise TypeError(f"JsonCodec does not know the type {kind!r}; use PydanticCodec, or a codec of your own")

    def _members(self, kind: Any, variables: Variables) -> abc.Callable[[str], Shape]:
        hints = _hints_of(kind)
        return lambda name: self.of(hints.get(name, Any), self._variables_for(name, kind, variables))

    def _variables_for(self, name: str, kind: Any, variables: Variables) -> Variables:
        """An inherited field has the type variables of the base that declares it."""
        hint = _hints_of(kind).get(name) if hasattr(kind, "__orig_bases__") else None
        if not (isinstance(hint, TypeVar) or getattr(hint, "__parameters__", None)):
            return variables
        for base in vars(kind).get("__orig_bases__", kind.__bases__):
            origin = typing.get_origin(base) or base
            if isinstance(origin, type) and _hints_of(origin).get(name) == hint:
                parts = [self.of(one, variables) for one in typing.get_args(base)]
                inherited = dict(zip(getattr(origin, "__parameters__", ()), parts, strict=False))
                return self._variables_for(name, origin, inherited)
        return variables

    @staticmethod
    def _dataclass(kind: Any, member: abc.Callable[[str], Shape]) -> Shape:
        fields = []
        for one in dataclasses.fields(kind):
            is_required = one.init and one.default is one.default_factory is dataclasses.MISSING
            fields.append(Field(one.name, one.name, [[one.name]], member(one.name), is_required, one.default is None))
        return Struct(kind, fields)

    @staticmethod
    def _typed_dict(kind: Any, member: abc.Callable[[str], Shape]) -> Shape:
        fields = []
        for name, hint in _hints_of(kind).items():
            is_required = name in kind.__required_keys__ and not _is_not_required(hint)
            fields.append(Field(name, name, [[name]], member(name), is_required, not is_required))
        return Struct(kind, fields)


def _hints_of(kind: Any) -> dict[str, Any]:
    try:
        return typing.get_type_hints(kind, include_extras=True)
    except NameError:  # The module does not know a class that a function declares.
        own = {one.__name__: one for one in (kind, *getattr(kind, "__type_params__", ()))}
        return typing.get_type_hints(kind, localns=own, include_extras=True)


def _is_qualifier(origin: Any) -> bool:
    return origin is Annotated or getattr(origin, "_name", None) in _QUALIFIERS


def _is_not_required(hint: Any) -> bool:
    """`__required_keys__` overlooks NotRequired in an annotation that is a text."""
    origin: Any = typing.get_origin(hint)
    return origin is typing.NotRequired or (_is_qualifier(origin) and _is_not_required(typing.get_args(hint)[0]))
