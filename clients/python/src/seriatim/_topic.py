"""A topic with the type of its messages."""

import dataclasses
import functools
import warnings
from collections.abc import Mapping, Sequence
from concurrent.futures import Future
from datetime import datetime
from typing import Any, Generic, TypedDict, TypeVar, Unpack, overload

from ._client import Client
from ._codecs import Codec, codec_for, encoded
from ._errors import SeriatimError, require, unknown_option
from ._message_id import timer_parts
from ._producer import Producer
from ._read_event import ReadEvent
from ._reader import Reader
from ._reading.event_fetch import EventFetch, after_positions
from ._reading.feed import Feed
from ._reading.fetch import Fetch, Read, topic_source
from ._receipt import Receipt
from ._record import Position, Record
from ._sending.futures import SendFuture, ThreadFuture
from ._sending.send import Send
from ._state_fields import state_fields_for
from ._step import Codecs
from ._subscription import Subscription
from ._time import timestamp_ms_of
from ._timers import CancelTimer, Timer, change_of
from ._wire import Value, group_or_all
from .admin import DeleteGroupResponse, ListTimersResponse, Route, TopicInfo, TopicSetting, TopicSettings
from .admin._conversion import changed_fields, from_wire, present
from .v1.broker_pb2 import CreateTopicRequest

V = TypeVar("V")
S = TypeVar("S")
R = TypeVar("R")


class SendOptions(TypedDict, Generic[V], total=False):
    """The keywords of a topic's sends."""

    key: Value | None
    headers: Mapping[str, str] | None
    id: str | None
    """A repeat with the same id stores nothing, and gets the first receipt. Needs level 9."""
    expected_sequence: int | None
    """The number of messages that the group must have before, or else SEQUENCE_CONFLICT."""
    timers: Sequence[Timer[V] | CancelTimer] | None
    """The broker stores these changes together with the messages."""
    independent: bool
    """No order with other pending sends: it fails alone, and ignores a halt. For servers."""


class ReadStart(TypedDict, total=False):
    """Where a read begins. Give at most one. Without any, it begins at the first stored message."""

    after: Position | str | int | Mapping[int, int | str] | None
    """In a group: the position of a record or an event, its text, or a sequence.

    In a topic: an offset, or the position of an event, for each partition.
    """
    since: datetime | None
    """At the first message that was stored at this time or later."""
    last: int | None
    """With a group's newest messages, at most this many. 0 means at the end, also in a topic."""


class Topic(Generic[V]):
    """Sends, reads and manages one topic. `Client.topic` makes it, and asks no node for that."""

    def __init__(self, client: Client, name: str, codec: Codec[V], producer: Producer):
        self.name = name
        self.codec = codec
        self._client = client
        self._producer = producer

    def __repr__(self) -> str:
        return f"Topic({self.name!r})"

    def create(self, **settings: Unpack[TopicSettings]) -> TopicInfo:
        """Creates the topic unless it exists. One that exists stays as it is, with a warning."""
        _check_settings(settings)
        response = self._client.admin.create_topic(self.name, **settings)
        if response.hint:
            warnings.warn(f"{response.hint} (In Python: `Topic.alter`.)", stacklevel=2)
        return present(response.topic)

    def describe(self) -> TopicInfo:
        """Gives the topic's settings."""
        return present(self._client.admin.describe_topic(self.name).topic)

    def alter(self, **settings: Unpack[TopicSettings]) -> TopicInfo:
        """Changes the given settings, and adds partitions. `replicas` can't be changed."""
        fields = _check_settings(settings)
        partitions = fields.pop("partitions", 0)
        changes = [TopicSetting(name=name, value=value) for name, value in fields.items()]
        return present(self._client.admin.alter_topic(self.name, settings=changes, partitions=partitions).topic)

    def delete(self) -> None:
        """Deletes the topic with its messages and subscriptions."""
        self._client.admin.delete_topic(self.name)

    def send(self, group: str, value: V, **options: Unpack[SendOptions[V]]) -> Receipt:
        """Stores a message, and returns when a majority of the replicas has it."""
        return self.send_batch(group, [value], **options)[0]

    def send_batch(self, group: str, values: Sequence[V], **options: Unpack[SendOptions[V]]) -> list[Receipt]:
        """Stores all values or none."""
        receipts: list[Receipt] = self._producer._send(self._make(group, values, options, ThreadFuture()))
        return receipts

    def enqueue(self, group: str, value: V, **options: Unpack[SendOptions[V]]) -> Future[Receipt]:
        """Like `send`, but waits only while the buffer is full. Call `flush` at the end.

        It raises EARLIER_FAILED for a halted group, and once after a failure in the group that the
        program has not been told of.
        """
        future = ThreadFuture()
        send = self._make(group, [value], options, future)
        send.gives = "receipt"
        self._producer._enqueue(send)
        return future

    def enqueue_batch(
        self, group: str, values: Sequence[V], **options: Unpack[SendOptions[V]]
    ) -> Future[list[Receipt]]:
        """Like `enqueue`, for values of which all or none are stored."""
        future = ThreadFuture()
        self._producer._enqueue(self._make(group, values, options, future))
        return future

    def flush(self) -> None:
        """Waits for all earlier sends of the topic's producer. Raises SendsLostError."""
        self._producer.flush()

    def resume_group(self, group: str) -> None:
        """Lets a group take sends again after a refusal has halted it."""
        self._producer.resume_group(self.name, group)

    def set_timer(self, group: str, timer: Timer[V], *, independent: bool = False) -> None:
        """Sets or replaces a timer without a message, in order with the sends."""
        self.send_batch(group, [], timers=[timer], independent=independent)

    def cancel_timer(self, group: str, name: str, *, independent: bool = False) -> bool | None:
        """Says whether the timer was pending. None: the node does not know."""
        cancel = self._producer._make_cancel(self.name, group, name, independent, ThreadFuture())
        cancelled: bool | None = self._producer._send(cancel)
        return cancelled

    def timers(self, group: str | None = None, *, limit: int = 256) -> ListTimersResponse:
        """Gives the earliest pending timers of a group or of the topic, and the number of all."""
        return self._client.admin.list_timers(self.name, group_or_all(group), limit=limit)

    def read(self, group: str | None = None, **start: Unpack[ReadStart]) -> Reader[Record[V]]:
        """Gives the stored messages of a group, or of all partitions, up to the present end.

        Without a group, messages are in order within each partition, but not across partitions.

        A message that can't be decoded raises INVALID_MESSAGE, and the reader can go on after it.
        """
        return Reader(self._feed(_read_of(self.name, group, start, follows=False), Fetch), self._decoded)

    def follow(self, group: str | None = None, **start: Unpack[ReadStart]) -> Reader[Record[V]]:
        """Like `read`, but waits for new messages until you close it. It outlasts any outage."""
        return Reader(self._feed(_read_of(self.name, group, start, follows=True), Fetch), self._decoded)

    def read_events(self, group: str | None = None, **start: Unpack[ReadStart]) -> Reader[ReadEvent[V]]:
        """Like `read`, and also reports positions, gaps and resets."""
        return Reader(self._feed(_read_of(self.name, group, start, follows=False), EventFetch), self._decoded_event)

    def follow_events(self, group: str | None = None, **start: Unpack[ReadStart]) -> Reader[ReadEvent[V]]:
        """Like `follow`, and also reports positions, gaps and resets. Use it to keep a copy.

        A client stays with its cluster. If only another one answers, as after a restore, the reader
        raises NEW_CLUSTER or WRONG_CLUSTER. Continue from the last position with a new client.
        """
        return Reader(self._feed(_read_of(self.name, group, start, follows=True), EventFetch), self._decoded_event)

    def groups(self, *, prefix: str = "") -> Reader[Route]:
        """Lists the groups, in no particular order."""
        fields = {"topic": self.name, "any_partition": True, "prefix": prefix}
        feed = self._client.admin._invoker.feed("Broker", "ListRoutes", fields, 30, lambda page: list(page.routes))
        return Reader(feed, functools.partial(from_wire, Route))

    def delete_group(self, group: str, *, who: str = "", why: str = "") -> DeleteGroupResponse:
        """Makes a group's messages, states and timers unreadable, in all subscriptions."""
        return self._client.admin.delete_group(self.name, group, who=who, why=why)

    @overload
    def subscription(
        self, name: str, *, state: type[S] | Codec[S], reply: type[R] | Codec[R], keep_unknown_fields: bool = False
    ) -> Subscription[V, S, R]: ...
    @overload
    def subscription(
        self, name: str, *, state: type[S] | Codec[S], reply: object = None, keep_unknown_fields: bool = False
    ) -> Subscription[V, S, Any]: ...
    @overload
    def subscription(
        self, name: str, *, state: object = None, reply: object = None, keep_unknown_fields: bool = False
    ) -> Subscription[V, Any, Any]: ...
    def subscription(
        self, name: str, *, state: object = None, reply: object = None, keep_unknown_fields: bool = False
    ) -> Subscription[V, Any, Any]:
        """Names a subscription. For steps, give the types or codecs of its state and replies.

        With `keep_unknown_fields`, a step keeps the fields of a JSON state that its type does not
        declare, while their object remains and has the same type. It keeps nothing inside arrays.
        The subscription warns once when a step loses such a field.
        """
        state_codec = codec_for(state)
        fields = state_fields_for(f"{self.name}/{name}", state_codec, keep_unknown_fields)
        codecs = Codecs(self.codec, state_codec, codec_for(reply), fields)
        has_steps = state is not None or reply is not None
        return Subscription(self._client, self._producer, self.name, name, codecs, has_steps)

    def _make(self, group: str, values: Sequence[V], options: SendOptions[V], future: SendFuture) -> Send:
        plain: Any = options
        try:
            require(not isinstance(values, str | bytes), "`values` must be a list of values")
            if timers := options.get("timers"):
                encode = functools.partial(encoded, self.codec)
                plain = {**options, "timers": [change_of(timer, encode) for timer in timers]}
            data = [encoded(self.codec, value) for value in values]
        except Exception as error:
            if not options.get("independent"):
                self._producer._pipeline.note_refusal(self.name, group, error)
            raise
        return self._producer._make(self.name, group, data, plain, future)

    def _feed(self, read: Read, fetch: type[Fetch]) -> Feed[Any]:
        feed: Feed[Any] = Feed(self._client._link, self._client._watch)
        feed.add(fetch(feed, read).batches() if read.group else topic_source(feed, read, fetch))
        return feed

    def _decoded_event(self, event: ReadEvent[Any]) -> ReadEvent[V]:
        event.record = event.record and self._decoded(event.record)
        return event

    def _decoded(self, record: Record[Any]) -> Record[V]:
        record._topic = self.name
        record._timer_parts = timer_parts(record.headers, record.value) if record.headers else ()
        try:
            record.value = self.codec.decode(record.value)
        except ValueError as error:
            text = f"message {record.sequence} of group {record.group!r} can't be decoded: {error}"
            raise SeriatimError("INVALID_MESSAGE", text) from error
        return record


def _check_settings(settings: TopicSettings) -> dict[str, Any]:
    return changed_fields(CreateTopicRequest.DESCRIPTOR, settings)


def _read_of(topic: str, group: str | None, start: ReadStart, *, follows: bool) -> Read:
    if not start.keys() <= ReadStart.__optional_keys__:
        raise unknown_option(start, ReadStart.__optional_keys__)
    require(sum(value is not None for value in start.values()) <= 1, "give only one of `after`, `since` and `last`")
    read = Read(topic, group_or_all(group), follows)
    after, since, last = start.get("after"), start.get("since"), start.get("last")
    if since is not None:
        return dataclasses.replace(read, since_ms=timestamp_ms_of(since, "since"))
    if last is not None:
        require(last == 0 or (group and last > 0), "`last` must be a number of messages, and needs a group")
        return dataclasses.replace(read, last=last)
    if after is None:
        return read
    if isinstance(after, Mapping):
        require(not group, "in a group, `after` must be a Position or a sequence")
        offsets = {partition: one for partition, one in after.items() if not isinstance(one, str)}
        positions = {partition: one for partition, one in after.items() if isinstance(one, str)}
        return after_positions(dataclasses.replace(read, after_offsets=offsets), positions)
    require(group, "in a topic, `after` must be a dict of offsets by partition")
    if isinstance(after, str):
        return after_positions(read, {0: after})
    return dataclasses.replace(read, after=Position(0, after) if isinstance(after, int) else Position(*after))
