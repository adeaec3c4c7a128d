"""Turns values into bytes and back."""

import functools
import json
from typing import Any, Generic, Protocol, TypeVar, overload, runtime_checkable

from ._errors import BadTypeError, InvalidArgumentError, SeriatimError
from ._json_types import check_classes, check_finite, has_part, is_pydantic_model, parser_of, plain_of, validated
from ._wire import bytes_of

V = TypeVar("V")


@runtime_checkable
class Codec(Protocol[V]):
    """Any object with these two methods is a codec. They raise if a value does not fit.

    Only a ValueError of `decode` blames the bytes: a worker then rejects the message, or parks the
    group of the state. Any other error is an ordinary failure, and the message comes again.
    """

    def encode(self, value: V, /) -> bytes:
        """Gives the bytes of a value."""

    def decode(self, data: bytes, /) -> V:
        """Gives the value of bytes."""


class JsonCodec(Generic[V]):
    """JSON, checked against a type in both directions. Without a type, it takes any JSON.

    The type can have dataclasses, Pydantic models, TypedDicts, unions, literals, enums, lists,
    tuples, sets, dicts with text keys, datetime, date, UUID and Decimal. Decoding ignores unknown
    fields, and takes the first member of a union that fits. So give each dataclass of a union a
    field such as `type: Literal["pay"] = "pay"`. A type checker needs an annotation for such a
    topic: `events: Topic[Pay | Refund]`.
    """

    @overload
    def __init__(self, kind: type[V]) -> None: ...
    @overload
    def __init__(self: "JsonCodec[Any]", kind: object = ...) -> None: ...
    def __init__(self, kind: object = Any) -> None:
        self._parse = parser_of(kind)

    def encode(self, value: V, /) -> bytes:
        """Raises TypeError or ValueError if the value does not fit the type."""
        plain = plain_of(value)
        check_classes(value, self._parse(plain))
        return json.dumps(plain, ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode()

    def decode(self, data: bytes, /) -> V:
        """Raises ValueError if the bytes do not fit the type."""
        value: V = self._parse(json.loads(data))
        return value


class PydanticCodec(Generic[V]):
    """JSON, for any type that Pydantic 2 can validate. It needs the extra `seriatim[pydantic]`."""

    @overload
    def __init__(self, kind: type[V]) -> None: ...
    @overload
    def __init__(self: "PydanticCodec[Any]", kind: object) -> None: ...
    def __init__(self, kind: Any) -> None:
        from pydantic import TypeAdapter

        self._adapter: TypeAdapter[V] = TypeAdapter(kind)

    def encode(self, value: V, /) -> bytes:
        """Raises ValueError if the value does not fit the type."""
        data = self._adapter.dump_json(value, by_alias=True, round_trip=True, warnings="error")
        if self._may_have_floats and b"null" in data:
            check_finite(self._adapter.dump_python(value, round_trip=True))
        return data

    def decode(self, data: bytes, /) -> V:
        """Raises ValueError if the bytes do not fit the type."""
        value: V = validated(self._adapter.validate_json, data)
        return value

    @functools.cached_property
    def _may_have_floats(self) -> bool:
        return has_part(self._adapter.core_schema, "float")


class _BytesCodec:
    def encode(self, value: bytes, /) -> bytes:
        return bytes_of(value)

    def decode(self, data: bytes, /) -> bytes:
        return data


class _TextCodec:
    def encode(self, value: str, /) -> bytes:
        try:
            return str.encode(value)
        except TypeError:
            raise TypeError(f"expected str, not {type(value).__name__}") from None

    def decode(self, data: bytes, /) -> str:
        return data.decode()


def encoded(codec: Codec[V], value: V) -> bytes:
    """For a send: a codec's TypeError or ValueError is also a SeriatimError."""
    try:
        return codec.encode(value)
    except SeriatimError:
        raise
    except (TypeError, ValueError) as error:
        kind = BadTypeError if isinstance(error, TypeError) else InvalidArgumentError
        raise kind("INVALID_MESSAGE", f"the value can't be encoded: {error}") from error


def codec_for(kind: object) -> Codec[Any]:
    """Takes a codec as it is, and chooses one for a type."""
    if kind is bytes or kind is None:
        return _BytesCodec()
    if kind is str:
        return _TextCodec()
    if is_pydantic_model(kind):
        return PydanticCodec(kind)
    if isinstance(kind, Codec) and not isinstance(kind, type):
        return kind
    return JsonCodec(kind)
