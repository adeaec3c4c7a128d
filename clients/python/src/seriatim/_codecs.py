"""Turns values into bytes and back."""

import functools
import json
from abc import abstractmethod
from typing import Any, Generic, Protocol, TypeGuard, TypeVar, overload, runtime_checkable

from ._errors import BadTypeError, InvalidArgumentError, SeriatimError
from ._json.annotated_shapes import shape_of
from ._json.changes import check_leaves, check_unchanged, compares_all_fields, is_equal
from ._json.exact import compact, read_exactly, write_exactly
from ._json.models import has_part, is_pydantic_model, is_verbatim, validated, without_values
from ._json.parsers import parser_of
from ._json.plain import plain_of
from ._json.pydantic_shapes import shape_of_schema
from ._json.rounding import Rounding
from ._json.set_order import sort_sets
from ._json.shapes import Link, Shape, Struct
from ._json.spellings import Spellings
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


class UnreadableValueError(ValueError):
    """The type writes this value, but can't read it. A step may still store another state."""


class TypedJson(Generic[V]):
    """What both JSON codecs do: read other languages' spellings, and refuse to change a value."""

    def __init__(self, kind: object, shape: Shape):
        self._type_name = kind.__name__ if isinstance(kind, type) else "value"
        self._shape = shape

    def encode(self, value: V, /) -> bytes:
        """Raises TypeError or ValueError if the value does not fit, or would come back changed."""
        return self._write(value)

    def decode(self, data: bytes, /) -> V:
        """Raises ValueError if the bytes do not fit the type, or if it would round a value."""
        if type(data) is not bytes:
            data = bytes_of(data)
        try:
            value: V = self._read(data)
        except ValueError:
            self._check_utf8(data)
            raise
        self._rounding.check(data, value)
        return value

    @abstractmethod
    def _write(self, value: V) -> bytes: ...

    @abstractmethod
    def _write_unchecked(self, value: V, source: bytes) -> bytes:
        """Writes a value that was just decoded from `source`."""

    @abstractmethod
    def _read_as_spelled(self, data: bytes) -> Any: ...

    def _read(self, data: bytes) -> Any:
        """Leniency comes second, so that it can't change how a union reads what fits already."""
        try:
            if self._spellings.may_be_misread(data):
                return self._read_rewritten(data, is_lenient=False)
            return self._read_as_spelled(data)
        except ValueError:
            pass
        return self._read_rewritten(data, is_lenient=True)

    def _read_rewritten(self, data: bytes, *, is_lenient: bool) -> Any:
        """A validator can fail on a kind of value that only the new spelling gives it."""
        try:
            return self._read_as_spelled(self._spellings.rewrite(data, is_lenient=is_lenient))
        except (TypeError, AttributeError) as error:
            name = type(error).__name__
        self._read_as_spelled(data)  # If the given bytes fail too, their error counts.
        fields = ", ".join(self._spellings.renamed) or "each field"
        raise ValueError(f"a validator of {self._type_name} raised {name}; it must accept {fields} as it is written")

    def _read_back(self, value: V, data: bytes) -> Any:
        try:
            return self._read(data)
        except ValueError as error:
            problem = str(error)
        check_leaves(self._type_name, value)
        remedy = "check its constraints and serializers"
        raise UnreadableValueError(f"the type can't read what it has written ({problem}); {remedy}")

    def _check_unchanged(self, value: V, read: Any, data: bytes) -> None:
        if not (self._compares_all_fields and is_equal(value, read)):
            check_unchanged(self._type_name, value, read, lambda: self._read(data))

    def _check_utf8(self, data: bytes) -> None:
        """Names the field that has the invalid bytes."""
        try:
            data.decode()
        except UnicodeDecodeError:
            check_leaves(self._type_name, json.loads(data.decode(errors="surrogateescape")))

    # These wait for the first value, because a model can refer to one that is declared later.
    @functools.cached_property
    def _spellings(self) -> Spellings:
        return Spellings(self._shape)

    @functools.cached_property
    def _rounding(self) -> Rounding:
        return Rounding(self._type_name, self._shape)

    @functools.cached_property
    def _compares_all_fields(self) -> bool:
        return compares_all_fields(self._shape)


class JsonCodec(TypedJson[V]):
    """JSON, checked against a type in both directions. Without a type, it takes any JSON.

    The type can have dataclasses, Pydantic models, TypedDicts, NamedTuples, generics, unions,
    literals, enums, lists, tuples, sets, dicts, datetime, date, time, UUID and Decimal. Decoding
    ignores unknown fields, and takes the first member of a union that fits. So give each dataclass
    of a union a field such as `type: Literal["pay"] = "pay"`. A type checker needs an annotation
    for such a topic: `events: Topic[Pay | Refund]`.
    """

    @overload
    def __init__(self, kind: type[V]) -> None: ...
    @overload
    def __init__(self: "JsonCodec[Any]", kind: object = ...) -> None: ...
    def __init__(self, kind: object = Any) -> None:
        super().__init__(kind, shape_of(kind))
        self._parse = parser_of(self._shape)

    def _write(self, value: V) -> bytes:
        try:
            plain = plain_of(value)
            data = compact(plain).encode()
        except (TypeError, ValueError):
            check_leaves(self._type_name, value, plain_of)
            raise
        read = self._read_back(value, data) if self._spellings.renamed else self._parse(plain)
        self._check_unchanged(value, read, data)
        return data

    def _write_unchecked(self, value: V, source: bytes) -> bytes:
        return compact(plain_of(value)).encode(errors="backslashreplace")

    def _read_as_spelled(self, data: bytes) -> Any:
        return self._parse(json.loads(data))


class PydanticCodec(TypedJson[V]):
    """JSON, for any type that Pydantic 2 can validate. It needs the extra `seriatim[pydantic]`.

    It reads back what it writes, so validators also run then. It refuses a value that would come
    back changed, as a secret does. A step fails if its final state would not come back at all.
    """

    @overload
    def __init__(self, kind: type[V]) -> None: ...
    @overload
    def __init__(self: "PydanticCodec[Any]", kind: object) -> None: ...
    def __init__(self, kind: Any) -> None:
        from pydantic import TypeAdapter

        self._adapter: TypeAdapter[V] = TypeAdapter(kind)
        super().__init__(kind, Link(self._find_shape))

    def __getstate__(self) -> dict[str, Any]:
        """A delivery takes its codec to a process pool. `pickle` can't write a resolved shape."""
        kept = {name: part for name, part in vars(self).items() if name != "_spellings"}
        return kept | {"_shape": Link(self._find_shape)}

    def _find_shape(self) -> Shape:
        return shape_of_schema(self._adapter.core_schema)

    def _write(self, value: V) -> bytes:
        try:
            data = self._adapter.serializer.to_json(value, by_alias=True, round_trip=True, warnings="error")
        except ValueError as error:
            check_leaves(self._type_name, value)
            raise ValueError(f"{self._type_name}: {without_values(str(error))}") from None
        may_hide_nan = self._may_have_floats and b"null" in data
        if self._is_verbatim and not may_hide_nan and self._comes_back(value, data):
            return data
        data = self._with_sorted_sets(value, data)
        self._check_unchanged(value, self._read_back(value, data), data)
        return data

    def _write_unchecked(self, value: V, source: bytes) -> bytes:
        if self._has_iterators:
            value = self._read(source)
        data = self._adapter.serializer.to_json(value, by_alias=True, round_trip=True, warnings=False)
        return data if data == source else self._with_sorted_sets(value, data)

    def _with_sorted_sets(self, value: V, data: bytes) -> bytes:
        if self._shape.may_have_sets and b"[" in data and sort_sets(self._shape, value, plain := read_exactly(data)):
            return write_exactly(plain)
        return data

    def _read_as_spelled(self, data: bytes) -> Any:
        return validated(self._adapter.validator.validate_json, data)

    def _check_utf8(self, data: bytes) -> None:
        """Pydantic also refuses the escape of half a surrogate pair, and names no field."""
        super()._check_utf8(data)
        if b"\\ud" in data.lower():
            check_leaves(self._type_name, json.loads(data))

    def _comes_back(self, value: V, data: bytes) -> bool:
        """Much faster than `==` on models. Writing by class reveals the fields of a subclass."""
        try:
            self._adapter.validator.validate_json(data)
            return data == self._adapter.serializer.to_json(
                value, by_alias=True, round_trip=True, serialize_as_any=True
            )
        except Exception:  # The full check reports it.
            return False

    @functools.cached_property
    def _is_verbatim(self) -> bool:
        fields = (field for one in self._shape.reach if isinstance(one, Struct) for field in one.fields)
        return is_verbatim(self._adapter.core_schema) and all(field.paths[0] == [field.name] for field in fields)

    @functools.cached_property
    def _has_iterators(self) -> bool:
        """Writing would use them up."""
        return "'generator'" in repr(dict(self._adapter.core_schema))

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


def is_json_codec(codec: Codec[Any]) -> TypeGuard[TypedJson[Any]]:
    """False for a subclass that makes its own bytes."""
    kind: Any = type(codec)
    return isinstance(codec, TypedJson) and kind.encode is TypedJson.encode and kind.decode is TypedJson.decode


def unchecked_bytes(codec: Codec[V], value: V, source: bytes) -> bytes:
    """Encodes a value that was just decoded from `source`, as cheaply as possible."""
    return codec._write_unchecked(value, source) if is_json_codec(codec) else codec.encode(value)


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
