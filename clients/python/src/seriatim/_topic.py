"""A topic with the type of its messages."""

import functools
from collections.abc import Mapping, Sequence
from concurrent.futures import Future
from typing import Any, Generic, TypedDict, TypeVar, Unpack, overload

from ._arguments import OMITTED, flag_of, list_of, name_of
from ._client import Client
from ._codecs import Codec, codec_for, encoded
from ._declaration import Declaration, declaration_of
from ._errors import SeriatimError
from ._message_id import timer_parts
from ._producer import Producer
from ._read_event import ReadEvent
from ._reader import Reader
from ._reading.feed import Feed
from ._reading.fetch import Fetch, topic_source
from ._reading.read import ReadStart, read_of
from ._receipt import Receipt
from ._record import Record
from ._sending.futures import SendFuture, ThreadFuture
from ._sending.send import Send
from ._step import Codecs
from ._subscription import Subscription
from ._timers import CancelTimer, Timer, change_of
from ._wire import Value
from .admin import (
    CreateTopicRequest,
    DeleteGroupResponse,
    ListTimersResponse,
    Route,
    TopicInfo,
    TopicSetting,
    TopicSettings,
)
from .admin._conversion import changed_fields, from_wire, present
from .v1 import broker_pb2

V = TypeVar("V")
S = TypeVar("S")
R = TypeVar("R")
_SETTINGS = broker_pb2.CreateTopicRequest.DESCRIPTOR


class SendOptions(TypedDict, Generic[V], total=False):
    """The keywords of a topic's sends."""

    key: Value | None
    headers: Mapping[str, str] | None
    id: str | None
    """A repeat with the same id stores nothing, and gets the first receipt."""
    expected_sequence: int | None
    """The number of messages that the group must have before, or else SEQUENCE_CONFLICT."""
    timers: Sequence[Timer[V] | CancelTimer] | None
    """The broker stores these changes together with the messages."""
    independent: bool
    """No order with other pending sends: it fails alone, and ignores a halt. For servers."""


class Topic(Generic[V]):
    """Sends, reads and manages one topic. `Client.topic` makes it, and asks no node for that."""

    def __init__(self, client: Client, name: str, codec: Codec[V], producer: Producer):
        self.name = name
        self.codec = codec
        self._client = client
        self._producer = producer

    def __repr__(self) -> str:
        return f"Topic({self.name!r})"

    def create(self, **settings: Unpack[TopicSettings]) -> Declaration:
        """Creates the topic unless it exists. One that exists stays as it is.

        Raises TOPIC_EXISTS if it has a shorter `retention` or `id_window`, a smaller
        `retention_bytes`, or other `replicas` than you give. The result has all other differences.
        """
        return self._declare(settings, ensure=False)

    def ensure(self, **settings: Unpack[TopicSettings]) -> Declaration:
        """Creates the topic, or raises its limits and partitions to yours. It lowers none."""
        return self._declare(settings, ensure=True)

    def describe(self) -> TopicInfo:
        """Gives the topic's settings."""
        return present(self._client.admin.describe_topic(self.name).topic)

    def alter(self, **settings: Unpack[TopicSettings]) -> TopicInfo:
        """Changes the given settings, and adds partitions. `replicas` can't be changed."""
        fields = changed_fields(_SETTINGS, settings)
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

    def timers(self, group: str = OMITTED, *, limit: int = 256) -> ListTimersResponse:
        """Gives the earliest pending timers of a group or of the topic, and the number of all."""
        return self._client.admin.list_timers(self.name, group, limit=limit)

    def read(self, group: str = OMITTED, **start: Unpack[ReadStart]) -> Reader[Record[V]]:
        """Gives the stored messages of a group, or of all partitions, up to the present end.

        Only a call without `group` reads the whole topic: None and "" are refused. Each group is in
        order, also one that has moved.

        The reader raises READ_RESET after a restore or the deletion of its `group`, and
        OFFSET_OUT_OF_RANGE if unread messages are removed. A message that can't be decoded raises
        INVALID_MESSAGE, and the reader can go on after it.
        """
        return Reader(self._feed(group, start, follows=False, gives_events=False), self._decoded)

    def follow(self, group: str = OMITTED, **start: Unpack[ReadStart]) -> Reader[Record[V]]:
        """Like `read`, but waits for new messages until you close it. It outlasts any outage."""
        return Reader(self._feed(group, start, follows=True, gives_events=False), self._decoded)

    def read_events(self, group: str = OMITTED, **start: Unpack[ReadStart]) -> Reader[ReadEvent[V]]:
        """Like `read`, but gives gaps and resets as events, and also positions."""
        return Reader(self._feed(group, start, follows=False, gives_events=True), self._decoded_event)

    def follow_events(self, group: str = OMITTED, **start: Unpack[ReadStart]) -> Reader[ReadEvent[V]]:
        """Like `follow`, but gives gaps and resets as events. Use it to keep a copy.

        A client stays with its cluster. If only another one answers, as after a restore, the reader
        raises NEW_CLUSTER or WRONG_CLUSTER. Continue from the last position with a new client.
        """
        return Reader(self._feed(group, start, follows=True, gives_events=True), self._decoded_event)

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

        `keep_unknown_fields` is deprecated and has no effect: a step always keeps such fields.
        """
        name_of(name, "name", "INVALID_SUBSCRIPTION")
        flag_of(keep_unknown_fields, "keep_unknown_fields")
        codecs = Codecs(self.codec, codec_for(state), codec_for(reply))
        has_steps = state is not None or reply is not None
        return Subscription(self._client, self._producer, self.name, name, codecs, has_steps)

    def _make(self, group: str, values: Sequence[V], options: SendOptions[V], future: SendFuture) -> Send:
        plain: Any = options
        try:
            if (timers := options.get("timers")) is not None:
                encode = functools.partial(encoded, self.codec)
                plain = {**options, "timers": [change_of(timer, encode) for timer in list_of(timers, "timers")]}
            data = [encoded(self.codec, value) for value in list_of(values, "values")]
        except Exception as error:
            if not options.get("independent"):
                self._producer._pipeline.note_refusal(self.name, group, error)
            raise
        return self._producer._make(self.name, group, data, plain, future)

    def _declare(self, settings: TopicSettings, *, ensure: bool) -> Declaration:
        named = list(changed_fields(_SETTINGS, settings))
        topic = CreateTopicRequest(name=self.name, **settings)
        response = self._client.admin.declare_topic(topic=topic, named=named, ensure=ensure)
        return declaration_of(response.report, _SETTINGS)

    def _feed(self, group: str, start: ReadStart, *, follows: bool, gives_events: bool) -> Feed[Any]:
        read = read_of(self.name, group, start, follows=follows, gives_events=gives_events)
        feed: Feed[Any] = Feed(self._client._link, self._client._watch)
        feed.add(Fetch(feed, read).batches() if read.group else topic_source(feed, read))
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
