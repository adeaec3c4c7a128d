import asyncio
import contextlib
import heapq
import math
import re
import time
from collections import OrderedDict, deque
from collections.abc import Mapping, Sequence
from concurrent.futures import Future
from dataclasses import dataclass, field
from typing import NamedTuple, TypedDict

from ._client import pause_seconds
from ._errors import RETRYABLE, SeriatimError, log, require
from .v1.broker_pb2 import GetCapabilitiesResponse, OrderedProduceRequest
from .v1.message_pb2 import Header, Message, TimerChange

SEQUENCE_MAX = 2**53 - 1
# Upper bounds of what a request adds to its messages, and of a message's objects in memory.
REQUEST_FRAME_BYTES, MESSAGE_FRAME_BYTES, MESSAGE_OBJECT_BYTES = 256, 32, 512
# With this many groups, the producer forgets the idle ones. It also limits the halted groups.
GROUPS_MAX = 100_000
REQUEST_BYTES_TARGET, REQUEST_GROUPS_MAX = 1 << 20, 2048
# A node refuses a whole request with these codes, although one message might be the cause.
_ABOUT_ONE_MESSAGE = re.compile("INVALID_(MESSAGE|GROUP|REQUEST|TIMER)|.*_TOO_LARGE|UNSUPPORTED")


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
    return isinstance(name, str) and 0 < len(utf8 := name.encode(errors="replace")) <= 256 and utf8.decode() == name


def _bytes(value: Value) -> bytes:
    return value.encode(errors="surrogateescape") if isinstance(value, str) else bytes(memoryview(value))


@dataclass(eq=False, slots=True)
class Group:
    key: tuple[str, str]  # The topic and the group's name.
    sends: list[Send] = field(default_factory=list)
    identity: tuple[int, int] | None = None  # The producer id and epoch.
    sequence: int = 1
    run: int = 0  # The first so many sends form the run. After an unknown attempt it never changes.
    unknown_since: float | None = None
    sent_at: float | None = None  # Set while the run is in flight.
    scheduled: bool = False  # Ready, delayed or in flight.
    alone: bool = False  # Each send gets its own request.
    failures: int = 0
    timeouts: int = 0  # Each gives the later attempts a second more.
    error: SeriatimError | None = None
    failed: list[tuple[Send, SeriatimError]] = field(default_factory=list)  # Until reported.

    def form_run(self, space: int, count: int) -> None:
        """Takes the sends that fit, at least 1. One with a condition or timers stays alone."""
        for at, send in enumerate(self.sends):
            space, count = space - send.size, count - len(send.messages)
            if at and (space < 0 or count < 0 or self.sends[0].own_run or send.own_run):
                break
            self.run = at + 1

    def unreported(self) -> SeriatimError | None:
        """A send must not pass a failure that the application can't know yet."""
        while self.failed and self.failed[-1][0].is_reported():
            self.failed.pop()
        return self.failed[-1][1] if self.failed else None


class Groups:
    """The producer's state. It does no I/O, and the producer's lock guards it."""

    def __init__(self, buffer_bytes_max: int):
        self.pending: OrderedDict[Send, Group] = OrderedDict()  # In the order of their deadlines.
        self.results: list[tuple[Send, Result]] = []
        self.halted: dict[tuple[str, str], SeriatimError] = {}
        self.delayed: list[tuple[float, int, Group]] = []
        self.identity: tuple[int, int] | None = None  # For groups that have none.
        self._groups: dict[tuple[str, str], Group] = {}
        self._ready: deque[Group] = deque()
        self._free_bytes, self._groups_max = buffer_bytes_max, GROUPS_MAX

    def add(self, key: tuple[str, str], send: Send) -> None:
        group = self._groups.get(key)
        unreported = group.unreported() if group else None
        if cause := self.halted.get(key, unreported):
            send.report(SeriatimError("EARLIER_FAILED", str(cause)), on_loop=True)
            return
        require(send.memory <= self._free_bytes, "wait for earlier sends", "BUFFER_FULL")
        if group is None:
            require(len(self.halted) < GROUPS_MAX, "resume the halted groups", "BUFFER_FULL")
            if len(self._groups) >= self._groups_max:
                self._groups = {key: one for key, one in self._groups.items() if one.scheduled or one.unreported()}
                # A forgotten group begins at sequence 1 again, and so needs a new producer id.
                self.identity, self._groups_max = None, max(GROUPS_MAX, 2 * len(self._groups))
            group = self._groups[key] = Group(key)
        # In this order, an exception from a signal handler leaves no send that is never sent.
        if not group.scheduled:
            group.scheduled = True
            self._ready.append(group)
        self._free_bytes -= send.memory
        self.pending[send] = group
        group.sends.append(send)

    def take(self, limits: GetCapabilitiesResponse) -> list[Group]:
        """Forms the runs of one request. They have the same topic and producer id."""
        now = time.monotonic()
        while self.delayed and self.delayed[0][0] <= now:
            self._ready.append(heapq.heappop(self.delayed)[2])
        batch: list[Group] = []
        others: list[Group] = []
        space, count = limits.request_bytes_max - REQUEST_FRAME_BYTES, limits.request_messages_max
        while self._ready and space > 0 and len(batch) + len(others) < REQUEST_GROUPS_MAX:
            group = self._ready.popleft()
            group.scheduled, group.identity = bool(group.sends), group.identity or self.identity
            if not group.sends:
                continue
            if not batch:
                # A slow link or a proxy might cause failures, so retries shrink.
                space = 0 if group.alone else min(space, REQUEST_BYTES_TARGET) >> min(group.failures, 6)
            if group.unknown_since is None:
                group.form_run(space, count)
            run, first = group.sends[: group.run], batch[0] if batch else group
            size, length = sum(send.size for send in run), sum(len(send.messages) for send in run)
            same = (group.key[0], group.identity) == (first.key[0], first.identity)
            if batch and (group.alone or not same or size > space or length > count):
                others.append(group)
                continue
            space, count, group.sent_at = space - size, count - length, now
            batch.append(group)
        self._ready.extendleft(reversed(others))
        return batch

    def settle(self, batch: list[Group], results: list[Result]) -> None:
        pause, now = pause_seconds(batch[0].failures), time.monotonic()
        for group, result in zip(batch, results, strict=True):
            sent_at, group.sent_at = group.sent_at, None
            if isinstance(result, list):
                group.sequence += len(result)
                receipts = iter(result)
                for send in group.sends[: group.run]:
                    self._report(send, [] if send.timers_only else [next(receipts) for _ in send.messages])
                self._remove(group, 0, group.run)
            else:
                group.unknown_since = group.unknown_since or (sent_at if result.unknown else None)
                self._refused(group, result, len(batch) > 1)
            if group.sends and group.error:
                heapq.heappush(self.delayed, (now + pause + group.error.retry_after_seconds, id(group), group))
            else:
                self._ready.append(group)

    def expire(self) -> float | None:
        """Fails the sends whose time is over. Returns the seconds until the next deadline."""
        while self.pending:
            send, group = next(iter(self.pending.items()))
            if (left := send.deadline - time.monotonic()) > 0:
                return left
            last = str(group.error or "PEER_UNREACHABLE: no answer")
            self._fail(group, SeriatimError("DEADLINE", last), keep_run=True)
        return None

    def _refused(self, group: Group, error: SeriatimError, shared: bool) -> None:
        if error.code == "SEQUENCE_CONFLICT" and error.current_sequence > (group.sends[0].expected or 0):
            # A stored run would be a duplicate, and a delayed attempt would conflict too.
            group.unknown_since = None
        certain = group.unknown_since is None
        group.error, group.failures = error, group.failures + 1
        group.timeouts += error.code == "DEADLINE"
        deadline = next((send.deadline for send in group.sends if send in self.pending), math.inf)
        if certain and group.sends[0] not in self.pending:
            self._remove(group, 0, group.run)  # It timed out in flight, and is not stored.
        elif _ABOUT_ONE_MESSAGE.fullmatch(error.code) and (shared or (certain and group.run > 1)):
            group.alone = True
        elif error.code in ("WRITER_UNKNOWN", "SEQUENCE_GAP") and certain:
            self._renew(group)
        elif error.code not in RETRYABLE:
            if error.code != "SEQUENCE_CONFLICT":
                self.halted[group.key] = error
            if not certain:
                self._renew(group)
            self._fail(group, error, keep_run=False)
        elif error.retry_after_seconds > max(0, deadline - time.monotonic()):
            self._fail(group, error, keep_run=True)

    def _fail(self, group: Group, error: SeriatimError, keep_run: bool) -> None:
        """Fails all sends of the group. With `keep_run`, a run that might be stored goes on."""
        unknown = group.run if group.sent_at or group.unknown_since else 0
        waiting = [(at, send) for at, send in enumerate(group.sends) if send in self.pending]
        for at, send in waiting:
            is_cause = at == 0 or at < unknown or (keep_run and send is waiting[0][1])
            own = SeriatimError(error.code, error.text, at < unknown, error.retry_after_seconds, error.current_sequence)
            self._report(send, own if is_cause else SeriatimError("EARLIER_FAILED", str(error)))
            group.failed.append((send, error))
        if error.code != "SEQUENCE_CONFLICT":
            log.warning("a send to group %r failed: %s", group.key[1], error)
        self._remove(group, unknown if keep_run else 0, len(group.sends))

    def _report(self, send: Send, result: Result) -> None:
        if self.pending.pop(send, None):
            self.results.append((send, result))

    def _remove(self, group: Group, start: int, end: int) -> None:
        for send in group.sends[start:end]:
            self._free_bytes += send.memory
            send.messages, send.timers = [], []  # `Group.failed` can keep the send for long.
        del group.sends[start:end]
        if start == 0:
            group.run = group.failures = group.timeouts = 0
            group.unknown_since = group.error = None
            group.alone &= bool(group.sends)

    def _renew(self, group: Group) -> None:
        """Lets the group begin again with a producer id that it has never used."""
        if group.identity == self.identity:
            self.identity = None
        group.identity, group.sequence = None, 1
