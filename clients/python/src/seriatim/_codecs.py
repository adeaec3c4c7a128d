"""Turns values into bytes and back."""

import contextlib
import functools
import json
from abc import abstractmethod
from typing import Any, Generic, Protocol, TypeVar, overload, runtime_checkable

from ._errors import BadTypeError, InvalidArgumentError, SeriatimError
from ._json.annotated_shapes import shape_of
from ._json.changes import INCOMPARABLE, Changes, differences_of
from ._json.exact import compact, read_exactly, write_exactly
from ._json.models import has_part, is_pydantic_model, is_verbatim, validated
from ._json.parsers import parser_of
from ._json.plain import check_classes, check_finite, plain_of
from ._json.pydantic_shapes import shape_of_schema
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


class UnreadableStateError(ValueError):
    """The type writes this state, but can't read it. The step may still store another."""


class TypedJson(Generic[V]):
    """What both JSON codecs do: read other languages' spellings, and warn if a value changes."""

    def __init__(self, kind: object, shape: Shape):
        self._type_name = kind.__name__ if isinstance(kind, type) else "value"
        self._shape = shape

    def encode(self, value: V, /) -> bytes:
        """Raises TypeError or ValueError if the value does not fit the type."""
        return self._write(value, is_state=False)

    def decode(self, data: bytes, /) -> V:
        """Raises ValueError if the bytes do not fit the type."""
        if type(data) is not bytes:
            data = bytes_of(data)
        is_rewritten = self._spellings.may_be_misread(data)
        value: V = self._try_spellings(data, is_rewritten, may_misread=True)
        if is_rewritten or self._changes.has_inexact_types:
            self._changes.check_read(data, value)
        return value

    @abstractmethod
    def _write(self, value: V, *, is_state: bool) -> bytes: ...

    @abstractmethod
    def _read_as_spelled(self, data: bytes) -> Any: ...

    def _writes_again(self, value: V, data: bytes) -> bool:
        """True if a quick check shows that the value holds all of the bytes that it came from."""
        return False

    def _read(self, data: bytes, *, may_misread: bool) -> Any:
        return self._try_spellings(data, self._spellings.may_be_misread(data), may_misread=may_misread)

    def _try_spellings(self, data: bytes, is_rewritten: bool, *, may_misread: bool) -> Any:
        """Leniency comes second, so that it can't change how a union reads what fits already."""
        try:
            return self._read_rewritten(data, is_lenient=False) if is_rewritten else self._read_as_spelled(data)
        except ValueError:
            pass
        try:
            return self._read_rewritten(data, is_lenient=True)
        except ValueError:
            if is_rewritten and may_misread:
                with contextlib.suppress(ValueError):
                    value = self._read_as_spelled(data)
                    self._changes.warn(" fits only without a field that has an alias, or with a rounded number")
                    return value
            raise

    def _read_rewritten(self, data: bytes, *, is_lenient: bool) -> Any:
        """A validator can fail on a kind of value that only the new spelling gives it."""
        try:
            return self._read_as_spelled(self._spellings.rewrite(data, is_lenient=is_lenient))
        except (TypeError, AttributeError) as error:
            name = type(error).__name__
        self._read_as_spelled(data)  # If the given bytes fail too, their error counts.
        raise ValueError(f"a validator of {self._type_name} raised {name}")

    def _read_back(self, value: V, data: bytes, is_state: bool) -> Any:
        """An aliased field that the application converts can be meant for other readers only."""
        try:
            return self._read(data, may_misread=not is_state or self._has_writers or self._converts_renamed)
        except ValueError:
            if self._spellings.has_renamed:  # A default can break the constraints of its own field.
                with contextlib.suppress(ValueError):
                    if (read := self._read_as_spelled(data)) == value:
                        return read
            raise

    def _reads_alike(self, state: V, data: bytes, merged: bytes) -> bool:
        """True if the members that `merged` adds to `data` don't change what is read."""
        try:
            read = self._read_back(state, merged, is_state=True)
            if not differences_of(state, read):
                return True
            # What differs without these members too, such as a time of reading, is not their fault.
            before, read, after = (self._read_back(state, one, is_state=True) for one in (data, merged, data))
            differences = differences_of(before, read)
            if INCOMPARABLE in differences and self.encode(before) != self.encode(read):
                return False
        except Exception:  # A validator can raise anything.
            return False
        return differences <= differences_of(before, after)

    # These wait for the first value, because a model can refer to one that is declared later.
    @functools.cached_property
    def _spellings(self) -> Spellings:
        return Spellings(self._shape)

    @functools.cached_property
    def _changes(self) -> Changes:
        return Changes(self._type_name, self._shape)

    @functools.cached_property
    def _has_writers(self) -> bool:
        return any(isinstance(one, Link) and one.has_writer for one in self._shape.reach)

    @functools.cached_property
    def _converts_renamed(self) -> bool:
        """True if a validator gets the plain value of a renamed field, or an object with one."""
        readers = [one for one in self._shape.reach if isinstance(one, Link) and one.has_reader]
        structs = [one for one in self._shape.reach if isinstance(one, Struct)]
        return any(
            reader in field.shape.reach or struct in reader.reach
            for struct in structs
            for field in struct.renamed
            for reader in readers
        )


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

    def _write(self, value: V, *, is_state: bool) -> bytes:
        plain = plain_of(value)
        data = compact(plain).encode()
        try:
            read = self._read_back(value, data, is_state) if self._spellings.has_renamed else self._parse(plain)
        except ValueError as error:
            if not (is_state and self._spellings.has_renamed):
                raise
            check_classes(value, self._parse(plain))  # What fits in no spelling fails at once.
            raise UnreadableStateError(str(error)) from None
        check_classes(value, read)
        self._changes.check_written(value, read)
        return data

    def _read_as_spelled(self, data: bytes) -> Any:
        return self._parse(json.loads(data))


class PydanticCodec(TypedJson[V]):
    """JSON, for any type that Pydantic 2 can validate. It needs the extra `seriatim[pydantic]`.

    It reads back what it writes, so validators also run then. It warns once if a value would come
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

    def _write(self, value: V, *, is_state: bool) -> bytes:
        data = self._adapter.serializer.to_json(value, by_alias=True, round_trip=True, warnings="error")
        if self._may_have_floats and b"null" in data:
            check_finite(self._adapter.dump_python, value)
        if self._is_verbatim and self._comes_back(value, data):
            return data
        if self._shape.may_have_sets and b"[" in data and sort_sets(self._shape, value, plain := read_exactly(data)):
            data = write_exactly(plain)
        try:
            read = self._read_back(value, data, is_state)
        except Exception as error:
            if is_state and isinstance(error, ValueError):
                raise UnreadableStateError(str(error)) from None
            # A message's reader can have another type. The error stays out, because it names keys.
            self._changes.warn(" can't read a value that it has written; check its constraints and serializers")
        else:
            self._changes.check_written(value, read)
        return data

    def _read_as_spelled(self, data: bytes) -> Any:
        return validated(self._adapter.validator.validate_json, data)

    def _comes_back(self, value: V, data: bytes) -> bool:
        """Much faster than `==` on models. Writing by class reveals the fields of a subclass."""
        try:
            self._adapter.validator.validate_json(data)
            return data == self._adapter.serializer.to_json(
                value, by_alias=True, round_trip=True, serialize_as_any=True
            )
        except Exception:  # The full check reports it.
            return False

    def _writes_again(self, value: V, data: bytes) -> bool:
        if self._has_writers or self._has_iterators:
            return False
        try:
            return data == self._adapter.serializer.to_json(value, by_alias=True, round_trip=True, warnings=False)
        except ValueError:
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
