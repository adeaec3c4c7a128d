"""The asyncio twin of `Topic`."""

import asyncio
from collections.abc import Sequence
from typing import Any, Generic, TypeVar, Unpack, overload

from ._arguments import OMITTED
from ._async_subscription import AsyncSubscription
from ._awaiting import awaitable
from ._codecs import Codec
from ._read_event import ReadEvent
from ._reader import AsyncReader
from ._reading.read import ReadStart
from ._receipt import Receipt
from ._record import Record
from ._sending.futures import LoopFuture
from ._timers import Timer
from ._topic import SendOptions, Topic
from .admin._invoker import streaming

V = TypeVar("V")
S = TypeVar("S")
R = TypeVar("R")


class AsyncTopic(Generic[V]):
    """A `Topic` whose calls are awaited. `AsyncClient.topic` makes it.

    A send takes its place in its group when it begins to run. Cancelling it ends only the wait.
    """

    def __init__(self, blocking: Topic[V]):
        self.name = blocking.name
        self.codec = blocking.codec
        self._blocking = blocking
        self._producer = blocking._producer
        self._pool = blocking._client._link.awaited_pool

    def __repr__(self) -> str:
        return f"AsyncTopic({self.name!r})"

    create = awaitable(Topic.create)
    ensure = awaitable(Topic.ensure)
    describe = awaitable(Topic.describe)
    alter = awaitable(Topic.alter)
    delete = awaitable(Topic.delete)
    timers = awaitable(Topic.timers)
    delete_group = awaitable(Topic.delete_group)
    groups = streaming(Topic.groups)

    async def send(self, group: str, value: V, **options: Unpack[SendOptions[V]]) -> Receipt:
        """Stores a message, and returns when a majority of the replicas has it."""
        return (await self.send_batch(group, [value], **options))[0]

    async def send_batch(self, group: str, values: Sequence[V], **options: Unpack[SendOptions[V]]) -> list[Receipt]:
        """Stores all values or none."""
        send = self._blocking._make(group, values, options, _future())
        receipts: list[Receipt] = await self._producer._send_async(send)
        return receipts

    async def enqueue(self, group: str, value: V, **options: Unpack[SendOptions[V]]) -> asyncio.Future[Receipt]:
        """Like `send`, but waits only while the buffer is full. Call `flush` at the end."""
        future = _future()
        send = self._blocking._make(group, [value], options, future)
        send.gives = "receipt"
        await self._producer._enqueue_async(send)
        return future

    async def enqueue_batch(
        self, group: str, values: Sequence[V], **options: Unpack[SendOptions[V]]
    ) -> asyncio.Future[list[Receipt]]:
        """Like `enqueue`, for values of which all or none are stored."""
        future = _future()
        await self._producer._enqueue_async(self._blocking._make(group, values, options, future))
        return future

    async def flush(self) -> None:
        """Waits for all earlier sends of the topic's producer. Raises SendsLostError."""
        await self._producer.flush_async()

    def resume_group(self, group: str) -> None:
        """Lets a group take sends again after a refusal has halted it."""
        self._blocking.resume_group(group)

    async def set_timer(self, group: str, timer: Timer[V], *, independent: bool = False) -> None:
        """Sets or replaces a timer without a message, in order with the sends."""
        await self.send_batch(group, [], timers=[timer], independent=independent)

    async def cancel_timer(self, group: str, name: str, *, independent: bool = False) -> bool | None:
        """Says whether the timer was pending. None: the node does not know."""
        cancel = self._producer._make_cancel(self.name, group, name, independent, _future())
        cancelled: bool | None = await self._producer._send_async(cancel)
        return cancelled

    def read(self, group: str = OMITTED, **start: Unpack[ReadStart]) -> AsyncReader[Record[V]]:
        """Gives the stored messages of a group, or of all partitions, up to the present end.

        `Topic.read` has the rules.
        """
        return self._blocking.read(group, **start)._for_asyncio()

    def follow(self, group: str = OMITTED, **start: Unpack[ReadStart]) -> AsyncReader[Record[V]]:
        """Like `read`, but waits for new messages until you close it. It outlasts any outage."""
        return self._blocking.follow(group, **start)._for_asyncio()

    def read_events(self, group: str = OMITTED, **start: Unpack[ReadStart]) -> AsyncReader[ReadEvent[V]]:
        """Like `read`, but gives gaps and resets as events, and also positions."""
        return self._blocking.read_events(group, **start)._for_asyncio()

    def follow_events(self, group: str = OMITTED, **start: Unpack[ReadStart]) -> AsyncReader[ReadEvent[V]]:
        """Like `follow`, but gives gaps and resets as events. See `Topic.follow_events`."""
        return self._blocking.follow_events(group, **start)._for_asyncio()

    @overload
    def subscription(
        self, name: str, *, state: type[S] | Codec[S], reply: type[R] | Codec[R], keep_unknown_fields: bool = False
    ) -> AsyncSubscription[V, S, R]: ...
    @overload
    def subscription(
        self, name: str, *, state: type[S] | Codec[S], reply: object = None, keep_unknown_fields: bool = False
    ) -> AsyncSubscription[V, S, Any]: ...
    @overload
    def subscription(
        self, name: str, *, state: object = None, reply: object = None, keep_unknown_fields: bool = False
    ) -> AsyncSubscription[V, Any, Any]: ...
    def subscription(
        self, name: str, *, state: object = None, reply: object = None, keep_unknown_fields: bool = False
    ) -> AsyncSubscription[V, Any, Any]:
        """Names a subscription. `Topic.subscription` describes the keywords."""
        return AsyncSubscription(
            self._blocking.subscription(name, state=state, reply=reply, keep_unknown_fields=keep_unknown_fields)
        )


def _future() -> LoopFuture:
    return LoopFuture(loop=asyncio.get_running_loop())
