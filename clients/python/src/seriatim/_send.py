import asyncio
import contextlib
from collections.abc import Mapping, Sequence
from concurrent.futures import Future
from typing import NamedTuple, TypedDict

from ._errors import SeriatimError, require
from .v1.broker_pb2 import GetCapabilitiesResponse, OrderedProduceRequest, TimerChange
from .v1.message_pb2 import Header, Message

SEQUENCE_MAX = 2**53 - 1
# Upper bounds of what a request adds to its messages, and of a message's objects in memory.
REQUEST_FRAME_BYTES, MESSAGE_FRAME_BYTES, MESSAGE_OBJECT_BYTES = 256, 32, 512


class Receipt(NamedTuple):
    partition: int
    offset: int
    sequence: int  # The message's position in its group, from 1.


Value = bytes | bytearray | memoryview | str
Receipts = list[Receipt]
Awaited = asyncio.Future[Receipts]
Result = Receipts | SeriatimError


class Options(TypedDict, total=False):
    key: Value | None
    headers: Mapping[str, str] | None
    expected_sequence: int | None  # The number of messages that the group must have before.
    timers: Sequence[TimerChange] | None  # The producer fills in `group` and `timers_only`.


class Send:
    """One call of the application. It copies the data, and refuses what no node accepts."""

    def __init__(self, group: str, values: Sequence[Value], options: Options, future: Future[Receipts] | Awaited):
        headers, expected = options.get("headers") or {}, options.get("expected_sequence")
        require(options.keys() <= Options.__optional_keys__, f"unknown option in {list(options)}")
        self.timers = list(OrderedProduceRequest(timers=timers).timers) if (timers := options.get("timers")) else []
        require(values or self.timers, "a send needs at least one value or timer")
        valid = expected is None or (type(expected) is int and 0 <= expected < SEQUENCE_MAX - 1)
        require(valid, "`expected_sequence` must be a number of messages")
        require(_is_name(group), "a group must be 1 to 256 bytes of UTF-8", "INVALID_GROUP")
        valid = len(headers) <= 64 and all(map(_is_name, headers))
        require(valid, "at most 64 headers, with names of 1 to 256 bytes", "INVALID_MESSAGE")
        given = options.get("key")
        key = b"" if given is None else _bytes(given)
        pairs = [Header(name=name, value=_bytes(value)) for name, value in headers.items()]
        self.messages = [Message(message_group=group, key=key, value=_bytes(v), headers=pairs) for v in values or [b""]]
        for change in self.timers:
            change.group, change.timers_only = group, not values
        self.timers_only, self.own_run = not values, bool(self.timers) or expected is not None
        sizes = [part.ByteSize() for part in (*self.messages, *self.timers)]
        self.largest, self.size = max(sizes), sum(sizes) + MESSAGE_FRAME_BYTES * len(sizes)
        self.memory = self.size + MESSAGE_OBJECT_BYTES * len(sizes)
        self.expected, self.future, self.deadline = expected, future, 0.0

    def check(self, limits: GetCapabilitiesResponse) -> None:
        for code, unit, value, limit in (
            ("MESSAGE_TOO_LARGE", "bytes", self.largest, limits.message_bytes_max),
            ("BATCH_TOO_LARGE", "bytes", self.size + REQUEST_FRAME_BYTES, limits.request_bytes_max),
            ("BATCH_TOO_LARGE", "messages", len(self.messages), limits.request_messages_max),
        ):
            require(value <= limit, f"{value} {unit} exceed the limit of {limit}", code)

    def is_reported(self) -> bool:
        future = self.future
        return future.done() or (not isinstance(future, Future) and future.get_loop().is_closed())

    def report(self, result: Result, on_loop: bool = False) -> None:
        if not on_loop and not isinstance(self.future, Future):
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                self.future.get_loop().call_soon_threadsafe(self.report, result, True)
        elif not self.future.cancelled():
            self.future.set_result(result) if isinstance(result, list) else self.future.set_exception(result)


def _is_name(name: object) -> bool:
    with contextlib.suppress(UnicodeError):
        return isinstance(name, str) and 0 < len(name.encode()) <= 256
    return False


def _bytes(value: Value) -> bytes:
    return value.encode(errors="surrogateescape") if isinstance(value, str) else bytes(memoryview(value))
