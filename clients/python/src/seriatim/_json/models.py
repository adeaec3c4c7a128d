"""Calls into Pydantic, which is an optional dependency."""

import re
import sys
from collections.abc import Callable, Mapping
from typing import Any

_VERBATIM_KINDS = {
    *("definitions", "definition-ref", "model", "model-fields", "model-field", "default", "nullable", "list", "dict"),
    *("none", "bool", "int", "float", "str", "literal", "enum", "decimal", "uuid", "date", "datetime"),
}
_CONVERTING_OPTION = re.compile(
    r"'(?:serialization(?:_exclude\w*)?|\w+_init|on_error|ser_json\w+|(?:str_)?(?:strip_whitespace|to_lower|to_upper))'"
    r": (?!False|None)"
)


def is_pydantic_model(kind: object) -> bool:
    """It does not import Pydantic: a program that has a model has done that."""
    pydantic = sys.modules.get("pydantic")
    return pydantic is not None and isinstance(kind, type) and issubclass(kind, pydantic.BaseModel)


def has_part(schema: Mapping[str, Any], *kinds: str) -> bool:
    """True if a schema of Pydantic has a part of these kinds, or one that takes any value."""
    text = repr(dict(schema))
    return any(repr(kind) in text for kind in (*kinds, "any", "allow", "function-plain"))


def is_verbatim(schema: Mapping[str, Any]) -> bool:
    """True if a schema only checks values, and changes none in either direction."""
    text = repr(dict(schema))
    kinds = set(re.findall(r"'type': '([\w-]+)'", text))
    return kinds <= _VERBATIM_KINDS and "'allow'" not in text and not _CONVERTING_OPTION.search(text)


def without_values(text: str) -> str:
    """An error of Pydantic's serializer quotes the value that does not fit."""
    return re.sub(r"input_value=.*, (?=input_type=)| with value `.*`", "", text)


def validated(validate: Callable[[Any], Any], data: Any) -> Any:
    """Calls Pydantic. Its errors quote the input, so only their places and kinds remain."""
    try:
        return validate(data)
    except ValueError as error:
        from pydantic import ValidationError

        if not isinstance(error, ValidationError):
            raise
        problems = (f"{'.'.join([error.title, *map(str, one['loc'])])}: {one['type']}" for one in error.errors())
        text = "; ".join(problems)
    raise ValueError(text)
