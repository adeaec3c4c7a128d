"""Makes typed values from what the module `json` reads."""

import dataclasses
import json
from collections.abc import Callable, Sequence
from datetime import date, datetime, time
from decimal import Decimal
from enum import Enum
from typing import Any, Literal
from uuid import UUID

from .models import validated
from .plain import plain_of
from .shapes import Choice, Entries, Items, Link, Scalar, Shape, Struct
from .spellings import INTEGER

Parser = Callable[[Any], Any]
_FROM_TEXT: dict[object, Parser] = {
    datetime: datetime.fromisoformat,
    date: date.fromisoformat,
    time: time.fromisoformat,
    UUID: UUID,
    Decimal: Decimal,
}


def parser_of(shape: Shape) -> Parser:
    """Gives a function that makes a value of the type from plain JSON, or raises ValueError.

    Its errors name fields and types, but no values, because they reach logs and operators.
    """
    return _Parsers().of(shape)


class _Parsers:
    def __init__(self) -> None:
        self._links: dict[Link, Parser] = {}

    def of(self, shape: Shape) -> Parser:
        match shape:
            case Scalar():
                return _literal(shape.choices) if shape.kind is Literal else _scalar(shape.kind)
            case Choice():
                return _union([self.of(member) for member in shape.members])
            case Items(make, items, is_fixed=True):
                return _tuple(make, [self.of(item) for item in items])
            case Items(make, items):
                item = self.of(items[0])
                return lambda data: make(map(item, _expect(data, list)))
            case Entries(make):
                key, item = _key(self.of(shape.key)), self.of(shape.item)
                return lambda data: make({key(name): item(value) for name, value in _expect(data, dict).items()})
            case Struct():
                return self._struct(shape)
        assert isinstance(shape, Link)
        return self._link(shape)

    def _link(self, link: Link) -> Parser:
        if link.model:
            return lambda data: validated(link.model.model_validate_json, json.dumps(data))
        if link not in self._links:
            self._links[link] = lambda data: self._links[link](data)  # For a type that refers to itself.
            self._links[link] = self.of(link.target)
        return self._links[link]

    def _struct(self, shape: Struct) -> Parser:
        kind, make = shape.kind, _constructor(shape.kind)
        required = {field.name for field in shape.fields if field.is_required}
        set_later = (
            [] if hasattr(kind, "__required_keys__") else [one.name for one in dataclasses.fields(kind) if not one.init]
        )
        fields = {field.name: self.of(field.shape) for field in shape.fields}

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
            record = make(**values)
            for name, value in later.items():
                object.__setattr__(record, name, value)  # The class might be frozen.
            return record

        return parse


def _constructor(kind: Any) -> Any:
    """The constructor of a Pydantic dataclass takes aliases."""
    if not (fields := getattr(kind, "__pydantic_fields__", None)) or "__pydantic_fields__" not in vars(kind):
        return kind
    aliases = {name: one.validation_alias for name, one in fields.items() if isinstance(one.validation_alias, str)}
    if getattr(kind, "__pydantic_config__", {}).get("validate_by_alias") is False:
        return kind
    return lambda **values: kind(**{aliases.get(name, name): value for name, value in values.items()})


def _key(parse_key: Parser) -> Parser:
    def parse(name: str) -> Any:
        try:
            return parse_key(name)
        except ValueError:
            if not INTEGER.fullmatch(name):
                raise
        return parse_key(int(name))

    return parse


def _expect(data: Any, kind: type) -> Any:
    if not isinstance(data, kind) or (kind is int and isinstance(data, bool)):
        raise ValueError(f"expected {kind.__name__}, not {type(data).__name__}")
    return data


def _scalar(kind: Any) -> Parser:
    if kind is Any:
        return lambda data: data
    if kind in _FROM_TEXT:
        return _made(kind, lambda data: _FROM_TEXT[kind](_expect(data, str)))
    if issubclass(kind, Enum):
        return _made(kind, kind)
    if kind is float:
        return lambda data: data if type(data) is int else _expect(data, float)
    return lambda data: data if type(data) is kind else _expect(data, kind)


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


def _tuple(make: Parser, items: Sequence[Parser]) -> Parser:
    return lambda data: make(item(value) for item, value in zip(items, _expect(data, list), strict=True))


def _made(kind: type, make: Parser) -> Parser:
    def parse(data: Any) -> Any:
        try:
            return make(data)
        except (ValueError, ArithmeticError):
            raise ValueError(f"expected a valid {kind.__name__}") from None

    return parse
