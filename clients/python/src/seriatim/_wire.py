"""Converts between the program's values and the protocol's messages."""

from collections.abc import Mapping

from ._arguments import unreadable
from ._errors import BadTypeError, InvalidArgumentError
from .v1.message_pb2 import Message

Value = bytes | bytearray | memoryview | str
"""Bytes, or a text that travels as UTF-8."""

HEADERS_MAX = 64
NAME_BYTES_MAX = 256
_MAPPINGS = (dict, Mapping)  # The first is much faster to check.


def bytes_of(value: Value, what: str = "a value") -> bytes:
    if type(value) is bytes:
        return value
    try:
        return value.encode(errors="surrogateescape") if isinstance(value, str) else bytes(memoryview(value))
    except TypeError:
        raise BadTypeError("INVALID_MESSAGE", f"{what} must be bytes or str, not {type(value).__name__}") from None


def is_name(name: object) -> bool:
    """True for 1 to 256 bytes of UTF-8."""
    try:
        return isinstance(name, str) and 0 < len(name if name.isascii() else name.encode()) <= NAME_BYTES_MAX
    except UnicodeEncodeError:
        return False


def check_group(group: object) -> None:
    if not is_name(group):
        raise InvalidArgumentError("INVALID_GROUP", "a group must be 1 to 256 bytes of UTF-8")


def message_of(group: str, value: bytes, key: Value | None, headers: Mapping[str, str] | None) -> Message:
    message = Message(message_group=group, value=value)
    if key is not None:
        message.key = bytes_of(key, "`key`")
    if headers is not None:
        if not isinstance(headers, _MAPPINGS):
            raise unreadable("headers", "a dict", headers)
        if len(headers) > HEADERS_MAX or not all(map(is_name, headers)):
            raise InvalidArgumentError("INVALID_MESSAGE", "at most 64 headers, with names of 1 to 256 bytes")
        for name, text in headers.items():
            message.headers.add(name=name, value=bytes_of(text, "a header's value"))
    return message


def headers_of(message: Message) -> dict[str, str]:
    """If a name repeats, its last value counts."""
    pairs = message.headers
    return {pair.name: pair.value.decode(errors="surrogateescape") for pair in pairs} if pairs else {}
