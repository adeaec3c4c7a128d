"""Converts between annotated Python types and what the module `json` reads and writes."""

import dataclasses
import functools
import json
import math
import sys
import types
import typing
from collections import deque
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import date, datetime
from decimal import Decimal
from enum import Enum
from typing import Annotated, Any, Literal
from uuid import UUID

Parser = Callable[[Any], Any]
_FROM_TEXT: dict[object, Parser] = {
    datetime: datetime.fromisoformat,
    date: date.fromisoformat,
    UUID: UUID,
    Decimal: Decimal,
}
_COLLECTIONS: dict[object, Parser] = {list: list, Sequence: list, set: set, frozenset: frozenset, tuple: tuple}


def is_pydantic_model(kind: object) -> bool:
    """It does not import Pydantic: a program that has a model has done that."""
    pydantic = sys.modules.get("pydantic")
    return pydantic is not None and isinstance(kind, type) and issubclass(kind, pydantic.BaseModel)


def plain_of(value: Any) -> Any:
    """Gives the value as dicts, lists, texts, numbers, booleans and None."""
    if isinstance(value, Enum):
        return plain_of(value.value)
    if value is None or isinstance(value, str | int | float):
        return value
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return {field.name: plain_of(getattr(value, field.name)) for field in dataclasses.fields(value)}
    if isinstance(value, Mapping):
        if not all(isinstance(key, str) for key in value):
            raise TypeError("the keys of a JSON object must be texts")
        return {key: plain_of(item) for key, item in value.items()}
    if isinstance(value, set | frozenset):  # A repeat from another process needs the same bytes.
        return sorted(map(plain_of, value), key=json.dumps)
    if isinstance(value, list | tuple):
        return [plain_of(item) for item in value]
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, UUID | Decimal):
        return str(value)
    if is_pydantic_model(type(value)):
        plain = value.model_dump(mode="json", by_alias=True, round_trip=True)
        if _may_hide_floats(value.__class__):
            check_finite(value.model_dump(round_trip=True))
        return plain
    raise TypeError(f"JSON can't hold a value of type {type(value).__name__}")


def check_finite(dumped: Any) -> None:
    """Pydantic writes NaN and infinity as null."""
    if isinstance(dumped, float) and not math.isfinite(dumped):
        raise ValueError("JSON can't hold NaN or infinity")
    if isinstance(dumped, dict | list | tuple | set | frozenset | deque):
        for item in dumped.values() if isinstance(dumped, dict) else dumped:
            check_finite(item)


def has_part(schema: Mapping[str, Any], *kinds: str) -> bool:
    """True if a schema of Pydantic has a part of these kinds, or one that takes any value."""
    text = repr(dict(schema))
    return any(repr(kind) in text for kind in (*kinds, "any", "allow", "function-plain"))


@functools.lru_cache(1024)
def _may_hide_floats(model: Any) -> bool:
    """A field of type float keeps its value in `model_dump`."""
    return has_part(model.__pydantic_core_schema__)


def check_classes(value: Any, parsed: Any) -> None:
    """Raises TypeError if a part of the value comes back as an object of another class."""
    if isinstance(parsed, str | int | float):
        return
    is_record = dataclasses.is_dataclass(parsed)
    if (is_record or is_pydantic_model(type(parsed))) and not isinstance(value, type(parsed)):
        if not (dataclasses.is_dataclass(value) or is_pydantic_model(type(value))):
            raise TypeError(f"expected {type(parsed).__name__}, not {type(value).__name__}")
        names = f"{type(value).__name__} would be read as {type(parsed).__name__}"
        raise TypeError(f"a {names}; in a union, give each class a field with its own Literal")
    pairs: Iterable[tuple[Any, Any]] = ()
    if is_record:
        pairs = ((getattr(value, one.name), getattr(parsed, one.name)) for one in dataclasses.fields(parsed))
    elif isinstance(parsed, dict) and isinstance(value, Mapping):
        pairs = ((value[key], item) for key, item in parsed.items())
    elif isinstance(parsed, set | frozenset):
        pairs = zip(sorted(value, key=_text_of), sorted(parsed, key=_text_of), strict=False)
    elif isinstance(parsed, list | tuple):
        pairs = zip(sorted(value, key=_text_of) if isinstance(value, set | frozenset) else value, parsed, strict=False)
    for pair in pairs:
        check_classes(*pair)


def _text_of(value: Any) -> str:
    return json.dumps(plain_of(value))


def validated(validate: Parser, data: str | bytes) -> Any:
    """Calls Pydantic. Its errors quote the input, so only their places and kinds remain."""
    from pydantic import ValidationError

    try:
        return validate(data)
    except ValidationError as error:
        problems = (f"{'.'.join([error.title, *map(str, one['loc'])])}: {one['type']}" for one in error.errors())
        text = "; ".join(problems)
    raise ValueError(text)


def parser_of(kind: Any) -> Parser:
    """Gives a function that makes a value of the type from plain JSON, or raises ValueError.

    Its errors name fields and types, but no values, because they reach logs and operators.
    """
    return _Parsers().of(kind)


class _Parsers:
    def __init__(self) -> None:
        self._records: dict[type, Parser] = {}  # A class can refer to itself.

    def of(self, kind: Any) -> Parser:
        origin, arguments = typing.get_origin(kind) or kind, typing.get_args(kind)
        if kind is Any or kind is object:
            return lambda data: data
        if origin is Annotated:
            return self.of(arguments[0])
        if hasattr(kind, "__supertype__") or type(kind).__name__ == "TypeAliasType":
            return self.of(getattr(kind, "__supertype__", None) or kind.__value__)
        if kind in (None, types.NoneType, bool, int, float, str):
            return _scalar(kind or types.NoneType)
        if origin is Literal:
            return _literal(arguments)
        if origin in (typing.Union, types.UnionType):
            return _union([self.of(member) for member in arguments])
        if origin is tuple and arguments and arguments[-1] is not ...:
            return _tuple([self.of(item) for item in arguments])
        if origin in _COLLECTIONS:
            item = self.of(arguments[0] if arguments else Any)
            return lambda data: _COLLECTIONS[origin](map(item, _expect(data, list)))
        if origin in (dict, Mapping) and arguments[:1] in ((), (str,)):
            item = self.of(arguments[1] if arguments else Any)
            return lambda data: {key: item(value) for key, value in _expect(data, dict).items()}
        return self._of_class(kind)

    def _of_class(self, kind: Any) -> Parser:
        if kind in _FROM_TEXT:
            return _made(kind, lambda data: _FROM_TEXT[kind](_expect(data, str)))
        if isinstance(kind, type) and issubclass(kind, Enum):
            return _made(kind, kind)
        if is_pydantic_model(kind):
            return lambda data: validated(kind.model_validate_json, json.dumps(data))
        if isinstance(kind, type) and (dataclasses.is_dataclass(kind) or typing.is_typeddict(kind)):
            return self._records.get(kind) or self._record(kind)
        raise TypeError(f"JsonCodec does not know the type {kind!r}; use PydanticCodec, or a codec of your own")

    def _record(self, kind: Any) -> Parser:
        hints = typing.get_type_hints(kind)
        if dataclasses.is_dataclass(kind):
            given = [field for field in dataclasses.fields(kind) if field.init]
            hints = {field.name: hints[field.name] for field in dataclasses.fields(kind)}
            set_later = hints.keys() - {field.name for field in given}
            required = {one.name for one in given if one.default is one.default_factory is dataclasses.MISSING}
        else:
            required = kind.__required_keys__
            set_later = set()
        fields: dict[str, Parser] = {}

        def parse(data: Any) -> Any:
            if not isinstance(data, dict):
                raise ValueError(f"expected {kind.__name__}, not {type(data).__name__}")
            if missing := required - data.keys():
                raise ValueError(f"{kind.__name__} lacks {', '.join(sorted(missing))}")
            values = {}
            for name, parse_field in fields.items():
                try:
                    if name in data:
                        values[name] = parse_field(data[name])
                except ValueError as error:
                    raise ValueError(f"{kind.__name__}.{name}: {error}") from None
            later = {name: values.pop(name) for name in set_later if name in values}
            record = kind(**values)
            for name, value in later.items():
                object.__setattr__(record, name, value)  # The class might be frozen.
            return record

        self._records[kind] = parse
        fields.update({name: self.of(hint) for name, hint in hints.items()})
        return parse


def _expect(data: Any, kind: type) -> Any:
    if not isinstance(data, kind) or (kind is int and isinstance(data, bool)):
        raise ValueError(f"expected {kind.__name__}, not {type(data).__name__}")
    return data


def _scalar(kind: type) -> Parser:
    if kind is float:
        return lambda data: data if type(data) is int else _expect(data, float)
    return lambda data: _expect(data, kind)


def _literal(choices: Sequence[Any]) -> Parser:
    plains = [plain_of(choice) for choice in choices]

    def parse(data: Any) -> Any:
        for choice, plain in zip(choices, plains, strict=True):
            if type(data) is type(plain) and data == plain:
                return choice
        raise ValueError(f"expected one of {plains}")

    return parse


def _union(members: Sequence[Parser]) -> Parser:
    def parse(data: Any) -> Any:
        problems = []
        for member in members:
            try:
                return member(data)
            except ValueError as error:
                problems.append(str(error))
        raise ValueError(f"no member of the union fits ({'; '.join(problems)})")

    return parse


def _tuple(items: Sequence[Parser]) -> Parser:
    return lambda data: tuple(item(value) for item, value in zip(items, _expect(data, list), strict=True))


def _made(kind: type, make: Parser) -> Parser:
    def parse(data: Any) -> Any:
        try:
            return make(data)
        except (ValueError, ArithmeticError):
            raise ValueError(f"expected a valid {kind.__name__}") from None

    return parse
