"""Finds the shape of a type from Pydantic's core schema, which has the aliases resolved."""

import functools
from collections.abc import Mapping
from datetime import datetime, time, timedelta
from decimal import Decimal
from types import NoneType
from typing import Any, Literal

from .shapes import ANY, Choice, Entries, Field, Items, Link, Scalar, Shape, Struct

Schema = Mapping[str, Any]
_SCALARS = {"any": Any, "none": NoneType, "float": float, "datetime": datetime, "time": time, "timedelta": timedelta}
_ARRAYS: dict[str, type] = {"list": list, "deque": list, "generator": list, "set": set, "frozenset": frozenset}


def shape_of_schema(schema: Schema) -> Shape:
    return _Shapes().of(schema, {})


@functools.lru_cache(1024)
def shape_of_model(model: Any) -> Shape:
    return shape_of_schema(model.__pydantic_core_schema__)


class _Shapes:
    def __init__(self) -> None:
        self._definitions: dict[str, Shape] = {}

    def of(self, schema: Schema | None, owner: Schema) -> Shape:
        """`owner` is the schema of the nearest class around this one."""
        if schema is None:
            return ANY
        shape = self._bare(schema, owner)
        reader = schema["function"]["function"] if schema["type"] in ("function-before", "function-wrap") else None
        has_reader = _is_custom(reader) or bool(schema.get("custom_init"))
        has_writer = _is_custom(schema.get("serialization", {}).get("function"))
        return Link(lambda: shape, None, has_reader, has_writer) if has_reader or has_writer else shape

    def _bare(self, schema: Schema, owner: Schema) -> Shape:
        def of(part: Schema | None) -> Shape:
            return self.of(part, owner)

        match kind := schema["type"]:
            case "definitions":
                self._definitions |= {one["ref"]: of(one) for one in schema["definitions"]}
                return of(schema["schema"])
            case "definition-ref":
                return Link(lambda: self._definitions.get(schema["schema_ref"], ANY))
            case "model" | "dataclass":
                return self.of(schema["schema"], schema)
            case "model-fields" | "dataclass-args":
                return self._struct(schema, owner)
            case "typed-dict":
                return self._struct(schema, schema)
            case "nullable":
                return Choice([of(schema["schema"]), Scalar(NoneType)])
            case "union":
                return Choice([of(one[0] if isinstance(one, tuple) else one) for one in schema["choices"]])
            case "tagged-union":
                return Choice([of(one) for one in schema["choices"].values() if isinstance(one, dict)])
            case "tuple":
                return Items(tuple, list(map(of, schema["items_schema"])), "variadic_item_index" not in schema)
            case "arguments" | "named-tuple":
                positions = schema.get("arguments_schema") or schema.get("fields", ())
                return Items(tuple, [of(one["schema"]) for one in positions], is_fixed=True)
            case "chain":
                return of(schema["steps"][0])
            case "literal":
                return Scalar(Literal, schema["expected"])
            case "decimal":
                return Scalar(Decimal, rounds=True)
            case "int":
                return Scalar(int, rounds=True)
            case "json":
                return Scalar(object)
        if kind in _ARRAYS:
            return Items(_ARRAYS[kind], [of(schema.get("items_schema"))])
        if kind == "dict" or "values_schema" in schema:
            return Entries(dict, of(schema.get("keys_schema")), of(schema.get("values_schema")))
        for inner in ("schema", "json_schema", "lax_schema", "arguments_schema"):
            if inner in schema:
                return of(schema[inner])
        return Scalar(_SCALARS.get(kind, object))

    def _struct(self, schema: Schema, owner: Schema) -> Shape:
        given = schema["fields"]
        named = given.items() if isinstance(given, dict) else [(one["name"], one) for one in given]
        extra = schema.get("extra_behavior") or owner.get("config", {}).get("extra_fields_behavior") or "ignore"
        computed = [one.get("alias") or one["property_name"] for one in schema.get("computed_fields") or ()]
        return Struct(owner.get("cls", dict), [self._field(*one, owner) for one in named], extra, computed)

    def _field(self, attribute: str, field: Schema, owner: Schema) -> Field:
        config, schema = owner.get("config", {}), field["schema"]
        alias = (config.get("validate_by_alias") is not False and field.get("validation_alias")) or attribute
        paths: Any = [[alias]] if isinstance(alias, str) else alias if isinstance(alias[0], list) else [alias]
        if config.get("populate_by_name") or config.get("validate_by_name"):
            paths = [*paths, [attribute]]
        has_default, is_listed = schema["type"] == "default", field.get("required", True)
        may_be_unset = schema.get("default", ...) is None if has_default else not is_listed
        name = field.get("serialization_alias") or attribute
        is_required, is_default = is_listed and not has_default, functools.partial(_is_default, schema)
        return Field(attribute, name, paths, self.of(schema, owner), is_required, may_be_unset, is_default)


def _is_default(schema: Schema, plain: Any) -> bool:
    from pydantic_core import to_jsonable_python

    if "default" in schema:
        return bool(plain == to_jsonable_python(schema["default"], serialize_unknown=True))
    return plain in ([], {}) and schema.get("default_factory") in (list, set, dict)


def _is_custom(function: Any) -> bool:
    """Pydantic has functions of its own for types such as Sequence."""
    module = getattr(getattr(function, "func", function), "__module__", None) or ""
    return function is not None and not module.startswith("pydantic.")
