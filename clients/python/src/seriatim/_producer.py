"""Sends bytes to the groups of any topics."""

import asyncio
import atexit
import functools
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, Self, Unpack

from ._arguments import count_of, list_of, name_of, unreadable
from ._awaiting import in_thread
from ._closing import close_without_deadlock, keeping
from ._connection import Connection
from ._errors import InvalidArgumentError, SendsLostError, SeriatimError, require
from ._log import log
from ._receipt import GroupPosition
from ._sending.futures import LoopFuture, SendFuture, ThreadFuture
from ._sending.losses import Flush, current_owner, raise_if_any
from ._sending.pipeline import DEFAULT_LIMITS, Pipeline
from ._sending.producer_name import ProducerName
from ._sending.send import Options, Receipts, Send
from ._time import Duration, seconds_of
from ._timers import CancelTimer
from ._trace_headers import parent_only
from ._wire import Value, check_group, is_name

if TYPE_CHECKING:
    from ._async_client import AsyncClient
    from ._client import Client

POSITIONS_PER_REQUEST = 1000
# A loop of `enqueue_async` lets the other tasks run after so many sends.
SENDS_PER_TURN = 256


class Producer:
    """Stores each message once, in the order of the calls. Threads and event loops can share it.

    A `Topic` sends through its client's own producer. Make another one to give it a name or other
    limits, or to send bytes to topics that you know only at run time. A producer keeps five
    threads until you close it. The callbacks of its futures must not block.

    Args:
        client: The client, whose `close` also closes this producer.
        name: With a name, the producer continues where the last one of that name has stopped, see
            `positions`. That one then fails with PRODUCER_FENCED. Each failed send halts its group,
            unless it is independent.
        send_timeout: The time until a send fails with DEADLINE.
        buffer_bytes_max: The memory for pending sends.
    """

    def __init__(
        self,
        client: "Client | AsyncClient",
        *,
        name: str | None = None,
        send_timeout: Duration = 30,
        buffer_bytes_max: int = 64 << 20,
    ):
        timeout = seconds_of(send_timeout, "send_timeout")
        require(0 < timeout <= 86_400, "`send_timeout` must be above 0, and at most a day")
        require(name is None or is_name(name), "`name` must be 1 to 256 bytes of UTF-8", "INVALID_PRODUCER_NAME")
        count_of(buffer_bytes_max, "buffer_bytes_max", 1)
        if not hasattr(client, "_blocking"):
            raise unreadable("client", "a Client or an AsyncClient", client)
        self._client = client._blocking
        self._link = self._client._link
        self._name = ProducerName(self._link, name) if name else None
        self._pipeline = Pipeline(self._link, self._name, timeout, buffer_bytes_max)
        self._client._producers.add(self)
        if self._client._is_closing:  # Its `close` might have missed this producer.
            self._pipeline.flush(closes=True)
        atexit.register(self._close_at_exit)

    def send(self, topic: str, group: str, *values: Value, **options: Unpack[Options]) -> Receipts:
        """Stores all values or none, and returns their receipts. Raises SeriatimError."""
        receipts: Receipts = self._send(self._make(topic, group, values, options, ThreadFuture()))
        return receipts

    def enqueue(self, topic: str, group: str, *values: Value, **options: Unpack[Options]) -> Future[Receipts]:
        """Like `send`, but waits only while the buffer is full. Use it in a loop, then `flush`.

        It raises EARLIER_FAILED for a halted group, and once after a failure in the group that the
        program has not been told of. In a future's callback it can't wait, and raises BUFFER_FULL.
        """
        future = ThreadFuture()
        self._enqueue(self._make(topic, group, values, options, future))
        return future

    def submit(self, topic: str, group: str, *values: Value, **options: Unpack[Options]) -> Future[Receipts]:
        """Like `enqueue`, but never waits. Raises BUFFER_FULL if the buffer is full."""
        future = ThreadFuture()
        self._add(self._make(topic, group, values, options, future), waits=False)
        return future

    def submit_cancel(self, topic: str, group: str, name: str, *, independent: bool = False) -> Future[bool | None]:
        """Cancels a timer, in order with the sends.

        The future says whether the timer was pending. None: the node does not know.
        """
        future = ThreadFuture()
        self._add(self._make_cancel(topic, group, name, independent, future), waits=False)
        return future

    def send_async(
        self, topic: str, group: str, *values: Value, **options: Unpack[Options]
    ) -> asyncio.Future[Receipts]:
        """Like `submit`, for asyncio. The call fixes the order. Cancelling ends only the wait.

        If a client's first call sends over 1 MiB, it blocks until a node has told its limits.
        """
        future = LoopFuture(loop=asyncio.get_running_loop())
        self._add(self._make(topic, group, values, options, future), waits=False)
        return future

    async def enqueue_async(
        self, topic: str, group: str, *values: Value, **options: Unpack[Options]
    ) -> asyncio.Future[Receipts]:
        """Like `enqueue`, for asyncio. Cancelling ends only the wait."""
        future = LoopFuture(loop=asyncio.get_running_loop())
        await self._enqueue_async(self._make(topic, group, values, options, future))
        return future

    def positions(self, topic: str, groups: Sequence[str]) -> list[GroupPosition]:
        """Says how far this producer's name has come in each group. It also takes the name over.

        It waits until no send to these groups can be stored any more, or raises DEADLINE. Then it
        lets those go on that a failure has halted.
        """
        name = self._name
        if name is None:
            raise InvalidArgumentError("INVALID_ARGUMENT", "only a producer with a `name` has positions")
        name_of(topic, "topic", "INVALID_TOPIC_NAME")
        groups = list_of(groups, "groups")
        for group in groups:
            check_group(group)
        found: list[GroupPosition] = []
        with self._pipeline.resuming([(topic, group) for group in groups]):
            for start in range(0, max(1, len(groups)), POSITIONS_PER_REQUEST):
                ask = functools.partial(_positions, name, topic, groups[start : start + POSITIONS_PER_REQUEST])
                found += self._link.retry(ask, self._pipeline.timeout)
        return found

    async def positions_async(self, topic: str, groups: Sequence[str]) -> list[GroupPosition]:
        """Like `positions`, for asyncio."""
        return await in_thread(self._link.awaited_pool, lambda: self.positions(topic, groups), self._pipeline.timeout)

    def resume_group(self, topic: str, group: str) -> None:
        """Lets a halted group take sends again."""
        check_group(group)
        self._pipeline.resume((name_of(topic, "topic", "INVALID_TOPIC_NAME"), group))

    def flush(self) -> None:
        """Waits until each earlier send is stored or has failed.

        Raises:
            SendsLostError: A send that it has waited for has failed. Or one has failed earlier,
                and the program has not been told. Another caller's flush hides no failure from
                the thread or task that has called `enqueue`.
        """
        flush_all([self])

    async def flush_async(self) -> None:
        """Like `flush`, for asyncio."""
        await flush_all_async([self])

    def close(self) -> None:
        """Takes no more sends, and flushes. The program's exit calls it, and logs lost sends."""
        close_without_deadlock(lambda: flush_all([self], closes=True))

    async def close_async(self) -> None:
        """Like `close`, for asyncio."""
        await flush_all_async([self], closes=True)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, _type: object, raised: object, _traceback: object) -> None:
        with keeping(raised):
            self.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, _type: object, raised: object, _traceback: object) -> None:
        with keeping(raised):
            await self.close_async()

    def _close_at_exit(self) -> None:
        try:
            self.close()
        except SendsLostError as error:
            log.error("%s", error)

    def _make(
        self,
        topic: str,
        group: str,
        values: Sequence[Value],
        options: Options,
        future: SendFuture,
        is_call: bool = False,
    ) -> Send:
        tracing, end_span = self._client._tracing, None
        try:
            if not (tracing and values):
                return Send(topic, group, values, options, future)
            own = {} if options.get("headers") is None else options["headers"]
            if not isinstance(own, Mapping):
                raise unreadable("headers", "a dict", own)
            traced, end_span = tracing.start_send(topic, group, len(values), own)
            if timers := options.get("timers"):  # Each try reads them.
                options = {**options, "timers": list_of(timers, "timers")}
            for headers in (traced, {**parent_only(traced), **own}, own):
                send = Send(topic, group, values, {**options, "headers": headers}, future)
                if send.fits(self._link.limits or DEFAULT_LIMITS):
                    break
        except Exception as error:
            if end_span:
                end_span(error)
            if not (is_call or options.get("independent")):
                self._pipeline.note_refusal(topic, group, error)
            raise
        send.end_span = end_span
        return send

    def _make_cancel(self, topic: str, group: str, name: str, independent: bool, future: SendFuture) -> Send:
        send = self._make(topic, group, (), {"timers": [CancelTimer(name)], "independent": independent}, future)
        send.gives = "cancel_result"
        return send

    def _send(self, send: Send) -> Any:
        """Waits for the result, and so needs no wait for space."""
        self._add_awaited(send)
        try:
            return send.future.result()
        except BaseException as error:
            if error is not send.error:
                self._pipeline.abandon(send)
            raise

    async def _send_async(self, send: Send) -> Any:
        assert isinstance(send.future, LoopFuture)
        self._add_awaited(send)
        try:
            return await send.future
        except asyncio.CancelledError:
            self._pipeline.abandon(send)
            raise

    def _enqueue(self, send: Send) -> None:
        send.owner = current_owner()
        may_wait = not self._pipeline.is_in_callback()
        self._add(send, waits=may_wait)
        if may_wait and (space := self._pipeline.space_for(send)):
            space.result()

    async def _enqueue_async(self, send: Send) -> None:
        send.owner = current_owner()
        self._add(send, waits=True)
        if space := self._pipeline.space_for(send):
            await asyncio.wrap_future(space)
        elif send.number % SENDS_PER_TURN == 0:
            await asyncio.sleep(0)

    def _add_awaited(self, send: Send) -> None:
        send.is_awaited = True
        self._add(send, waits=True)

    def _add(self, send: Send, *, waits: bool) -> None:
        try:
            if send.is_awaited and self._pipeline.is_in_callback():
                raise InvalidArgumentError("INVALID_ARGUMENT", "use `submit` in a callback")
            if self._link.limits or send.size <= DEFAULT_LIMITS.message_bytes_max:
                send.check(self._link.limits or DEFAULT_LIMITS)
            elif waits and isinstance(send.future, LoopFuture):
                # The node might allow more, and asking it would block the loop. So it decides.
                send.own_run = True
                send.halts = not send.is_awaited
            else:
                send.check(self._link.retry(self._link.capabilities))
            self._pipeline.add(send, may_overfill=waits)
        except Exception as error:
            if send.end_span:
                send.end_span(error)
            if not (send.subscription or send.independent):
                self._pipeline.note_refusal(*send.key, error)
            raise


def flush_all(producers: Iterable[Producer], *, closes: bool = False) -> None:
    """Raises one error for the lost sends of all. An interrupted wait takes no loss away."""
    producers = list(producers)
    require(not any(one._pipeline.is_in_callback() for one in producers), "a callback can't wait for other sends")
    flushes = {one: one._pipeline.flush(closes=closes) for one in producers}
    for flush in flushes.values():
        flush.ended.result()
    _end_flushes(flushes, closes)


async def flush_all_async(producers: Iterable[Producer], *, closes: bool = False) -> None:
    flushes = {one: one._pipeline.flush(closes=closes) for one in list(producers)}
    for flush in flushes.values():
        await asyncio.wrap_future(flush.ended)
    _end_flushes(flushes, closes)


def _end_flushes(flushes: dict[Producer, Flush], closes: bool) -> None:
    if closes:
        for producer in flushes:
            atexit.unregister(producer._close_at_exit)
    raise_if_any(loss for producer, flush in flushes.items() for loss in producer._pipeline.tell(flush))


def _positions(
    name: ProducerName, topic: str, groups: Sequence[str], node: Connection, timeout: float
) -> list[GroupPosition]:
    positions = []
    for position in name.positions(node, topic, groups, timeout):
        if isinstance(position, SeriatimError):
            raise position
        positions.append(position)
    return positions
