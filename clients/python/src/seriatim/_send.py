import asyncio
import contextlib
import math
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import Future
from dataclasses import KW_ONLY, dataclass
from datetime import datetime, timedelta
from typing import NamedTuple, TypedDict

from ._errors import SeriatimError, milliseconds, require
from .v1.broker_pb2 import GetCapabilitiesResponse, TimerChange
from .v1.message_pb2 import Header, Message

SEQUENCE_MAX = 2**53 - 1
TIMER_SECONDS_MAX, TIMER_BYTES_MAX = 3660 * 86_400, 16 << 10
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


@dataclass(frozen=True)
class Timer:
    """A message that the broker appends to its group when it is due. Give `after` or `at`."""

    value: Value
    _: KW_ONLY
    after: float | timedelta | None = None  # A number means seconds.
    at: datetime | None = None  # With a time zone.
    key: Value | None = None
    headers: Mapping[str, str] | None = None


class Options(TypedDict, total=False):
    key: Value | None
    headers: Mapping[str, str] | None
    expected_sequence: int | None  # The number of messages that the group must have before.
    timers: Mapping[str, Timer | None] | None  # By name. None cancels the timer.


class Send:
    """One call of the application. It copies the data, and refuses what no node accepts."""

    def __init__(self, group: str, values: Sequence[Value], options: Options, future: Future[Receipts] | Awaited):
        timers, expected = options.get("timers") or {}, options.get("expected_sequence")
        require(options.keys() <= Options.__optional_keys__, f"unknown option in {list(options)}")
        require(values or timers, "a send needs at least one value or timer")
        valid = expected is None or (type(expected) is int and 0 <= expected < SEQUENCE_MAX)
        require(valid, "`expected_sequence` must be a number of messages")
        require(_is_name(group), "a group must be 1 to 256 bytes of UTF-8", "INVALID_GROUP")
        key, headers = options.get("key"), options.get("headers")
        require(values or not (key or headers), "without a value, give `key` and `headers` to the Timer")
        self.messages = _messages(group, values or [b""], key, headers)
        self.timers = [_change(group, name, timer, not values) for name, timer in timers.items()]
        self.timers_only, self.own_run = not values, bool(timers) or expected is not None
        sizes = [part.ByteSize() for part in (*self.messages, *self.timers)]
        self.largest, self.size = max(sizes), sum(sizes) + MESSAGE_FRAME_BYTES * len(sizes)
        self.memory = self.size + MESSAGE_OBJECT_BYTES * len(sizes)
        self.expected, self.future, self.deadline = expected, future, 0.0

    def check(self, limits: GetCapabilitiesResponse) -> None:
        for code, unit, value, limit in (
            ("MESSAGE_TOO_LARGE", "bytes", self.largest, limits.message_bytes_max),
            ("BATCH_TOO_LARGE", "bytes", self.size + REQUEST_FRAME_BYTES, limits.request_bytes_max),
            ("BATCH_TOO_LARGE", "messages", max(len(self.messages), len(self.timers)), limits.request_messages_max),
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


def _messages(group: str, values: Sequence[Value], key: Value | None, named: Mapping[str, str] | None) -> list[Message]:
    key, named = b"" if key is None else _bytes(key), named or {}
    valid = len(named) <= 64 and all(map(_is_name, named))
    require(valid, "at most 64 headers, with names of 1 to 256 bytes", "INVALID_MESSAGE")
    pairs = [Header(name=name, value=_bytes(value)) for name, value in named.items()]
    return [Message(message_group=group, key=key, value=_bytes(value), headers=pairs) for value in values]


def _change(group: str, name: str, timer: Timer | None, only: bool) -> TimerChange:
    require(_is_name(name, 128), "a timer's name must be 1 to 128 bytes of UTF-8", "INVALID_TIMER")
    change = TimerChange(group=group, name=name, cancel=timer is None, timers_only=only)
    if timer is None:
        return change
    valid = isinstance(timer, Timer) and (timer.after is None) != (timer.at is None) and len(timer.headers or ()) <= 62
    require(valid, f"{name!r} must be a Timer with either `after` or `at`, and at most 62 headers", "INVALID_TIMER")
    if timer.at is None:
        change.after_ms = milliseconds(timer.after, TIMER_SECONDS_MAX, "INVALID_TIMER")
    else:
        due = timer.at.timestamp() if isinstance(timer.at, datetime) and timer.at.tzinfo else 0
        valid = 1e9 <= due <= time.time() + TIMER_SECONDS_MAX
        require(valid, "`at` needs a datetime with a time zone, after 2001 and within 3,660 days", "INVALID_TIMER")
        change.at_ms = math.ceil(round(due * 1000, 3))
    change.message.CopyFrom(*_messages("", [timer.value], timer.key, timer.headers))
    require(change.message.ByteSize() <= TIMER_BYTES_MAX, "a timer's message has at most 16 KiB", "MESSAGE_TOO_LARGE")
    return change


def _is_name(name: object, bytes_max: int = 256) -> bool:
    with contextlib.suppress(UnicodeError):
        return isinstance(name, str) and 0 < len(name.encode()) <= bytes_max
    return False


def _bytes(value: Value) -> bytes:
    return value.encode(errors="surrogateescape") if isinstance(value, str) else bytes(memoryview(value))
