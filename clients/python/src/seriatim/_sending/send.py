"""One call of the application, from its acceptance to its result."""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from typing import Literal, TypedDict

from .._arguments import flag_of, list_of
from .._errors import InvalidArgumentError, SeriatimError, require, unknown_option
from .._receipt import Receipt
from .._timers import CancelTimer, Timer, change_of
from .._wire import Value, bytes_of, check_group, is_name, message_of
from ..v1.broker_pb2 import GetCapabilitiesResponse, OrderedProduceRequest
from ..v1.message_pb2 import TimerChange
from .futures import LoopFuture, SendFuture
from .losses import Loss, Owner

SEQUENCE_MAX = 2**53 - 1
# Upper bounds of what a request adds to its messages, and of a message's objects in memory.
REQUEST_FRAME_BYTES = 256
MESSAGE_FRAME_BYTES = 32
MESSAGE_OBJECT_BYTES = 512

Receipts = list[Receipt]


class Options(TypedDict, total=False):
    """The keywords of a `Producer`'s sends."""

    key: Value | None
    headers: Mapping[str, str] | None
    id: str | None
    """A repeat with the same id stores nothing, and gets the first receipts."""
    expected_sequence: int | None
    """The number of messages that the group must have before."""
    timers: Sequence[TimerChange | Timer[Value] | CancelTimer] | None
    """The broker stores these changes together with the messages."""
    independent: bool
    """No order with other pending sends: it fails alone, and ignores a halt. For servers."""


class Send:
    """It copies the data, and refuses what no node accepts."""

    # Few sends have other values than these.
    timers: Sequence[TimerChange] = ()
    expected: int | None = None
    id = ""
    subscription = ""  # Of a call. The producer first checks that it can reply.
    is_behind_call = False  # It was waiting when a call ahead of it was withdrawn.
    independent = False
    alone = False  # It might be the cause of a refusal, so it gets its own request.
    unshared = False  # Its shared run was refused, so it is a part of no other.
    halts = True  # A refusal halts the group.
    gives: Literal["receipts", "receipt", "cancel_result"] = "receipts"
    owner: Owner | None = None  # Only `enqueue` sets it.
    is_awaited = False  # Its caller waits for the result, so a failure is no loss.
    error: SeriatimError | None = None
    loss: Loss | None = None
    cancel_result: bool | None = None
    end_span: Callable[[Receipts | BaseException], None] | None = None

    def __init__(self, topic: str, group: str, values: Sequence[Value], options: Options, future: SendFuture):
        if not (isinstance(topic, str) and topic.isascii() and 0 < len(topic) <= 128):
            raise InvalidArgumentError("INVALID_TOPIC_NAME", "a topic's name has 1 to 128 of [A-Za-z0-9._-]")
        check_group(group)
        self.key = (topic, group)
        self.future = future
        self.timers_only = not values
        self.own_run = False
        self.number = 0
        self.deadline = 0.0
        key = headers = None
        if options:
            self._read(options)
            key, headers = options.get("key"), options.get("headers")
        if len(values) == 1 and not self.own_run:  # A short way for most sends.
            self.messages = [message_of(group, bytes_of(values[0]), key, headers)]
            self.largest = self.messages[0].ByteSize()
            self.size = self.largest + MESSAGE_FRAME_BYTES
            self.memory = self.size + MESSAGE_OBJECT_BYTES
            return
        require(values or self.timers, "a send needs at least one value or timer")
        self.messages = [message_of(group, bytes_of(value), key, headers) for value in values or [b""]]
        sizes = [part.ByteSize() for part in (*self.messages, *self.timers)]
        self.largest = max(sizes)
        self.size = sum(sizes) + MESSAGE_FRAME_BYTES * len(sizes) + len(self.id.encode())
        self.memory = self.size + MESSAGE_OBJECT_BYTES * len(sizes)

    def fits(self, limits: GetCapabilitiesResponse) -> bool:
        return self.largest <= limits.message_bytes_max and self.size + REQUEST_FRAME_BYTES <= limits.request_bytes_max

    def check(self, limits: GetCapabilitiesResponse) -> None:
        if self.largest > limits.message_bytes_max:
            raise _too_large("MESSAGE_TOO_LARGE", f"{self.largest} bytes", limits.message_bytes_max)
        if self.size + REQUEST_FRAME_BYTES > limits.request_bytes_max:
            raise _too_large("BATCH_TOO_LARGE", f"{self.size + REQUEST_FRAME_BYTES} bytes", limits.request_bytes_max)
        if len(self.messages) > limits.request_messages_max:
            raise _too_large("BATCH_TOO_LARGE", f"{len(self.messages)} messages", limits.request_messages_max)

    def is_reported(self) -> bool:
        future = self.future
        return future.done() or (isinstance(future, LoopFuture) and future.get_loop().is_closed())

    def is_known(self) -> bool:
        """True if the program has been told of the send's failure."""
        return self.future._is_seen or (self.loss is not None and self.loss.is_told)

    def report(self, result: Receipts | SeriatimError) -> None:
        """Resolves the future. That of an event loop needs the loop's thread."""
        if self.future.cancelled():
            return
        if isinstance(result, SeriatimError):
            self.future.set_exception(result)
            if self.future._has_waiter:
                self.future._see()
            if isinstance(self.future, LoopFuture):
                asyncio.Future.exception(self.future)  # Otherwise asyncio logs each one.
        elif self.gives == "receipts":
            self.future.set_result(result)
        else:
            self.future.set_result(result[0] if self.gives == "receipt" else self.cancel_result)

    def _read(self, options: Options) -> None:
        if not options.keys() <= Options.__optional_keys__:
            raise unknown_option(options, Options.__optional_keys__)
        if (expected := options.get("expected_sequence")) is not None:
            is_count = type(expected) is int and 0 <= expected < SEQUENCE_MAX - 1
            require(is_count, "`expected_sequence` must be a number of messages")
            self.expected = expected
        if (given_id := options.get("id")) is not None:
            require(is_name(given_id), "`id` must be 1 to 256 bytes of UTF-8")
            self.id = given_id
        if (timers := options.get("timers")) is not None:
            changes = [one if isinstance(one, TimerChange) else change_of(one) for one in list_of(timers, "timers")]
            self.timers = list(OrderedProduceRequest(timers=changes).timers)  # These are copies.
            for change in self.timers:
                change.group = self.key[1]
                change.timers_only = self.timers_only
        self.independent = flag_of(options.get("independent", False), "independent")
        self.own_run = bool(self.timers or self.id or self.independent) or self.expected is not None


def _too_large(code: str, amount: str, limit: int) -> SeriatimError:
    return SeriatimError(code, f"{amount} exceed the limit of {limit}")
