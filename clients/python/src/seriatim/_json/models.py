"""Calls into Pydantic, which is an optional dependency."""

import sys
from collections.abc import Callable, Mapping
from typing import Any


def is_pydantic_model(kind: object) -> bool:
    """It does not import Pydantic: a program that has a model has done that."""
    pydantic = sys.modules.get("pydantic")
    return pydantic is not None and isinstance(kind, type) and issubclass(kind, pydantic.BaseModel)


def has_part(schema: Mapping[str, Any], *kinds: str) -> bool:
    """True if a schema of Pydantic has a part of these kinds, or one that takes any value."""
    text = repr(dict(schema))
    return any(repr(kind) in text for kind in (*kinds, "any", "allow", "function-plain"))


def validated(validate: Callable[[Any], Any], data: Any) -> Any:
    """Calls Pydantic. Its errors quote the input, so only their places and kinds remain."""
    from pydantic import ValidationError

    try:
        return validate(data)
    except ValidationError as error:
        problems = (f"{'.'.join([error.title, *map(str, one['loc'])])}: {one['type']}" for one in error.errors())
        text = "; ".join(problems)
    raise ValueError(text)
