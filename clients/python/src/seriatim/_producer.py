"""Sends bytes to the groups of any topics."""

import asyncio
import atexit
import functools
from collections.abc import Sequence
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, Self, Unpack

from ._awaiting import in_thread
from ._closing import close_without_deadlock, keeping
from ._connection import Connection
from ._errors import SendsLostError, SeriatimError, log, require
from ._receipt import GroupPosition
from ._sending.futures import LoopFuture, SendFuture, ThreadFuture
from ._sending.pipeline import DEFAULT_LIMITS, Pipeline
from ._sending.producer_name import ProducerName
from ._sending.send import Options, Receipts, Send
from ._time import Duration, seconds_of
from ._timers import CancelTimer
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
    limits, or to send bytes to topics that you know only at run time.

    Args:
        client: The client, whose `close` also closes this producer.
        name: With a name, the producer continues where the last one of that name has stopped, see
            `positions`. That one then fails with PRODUCER_FENCED.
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
        timeout = seconds_of(send_timeout)
        require(0 < timeout <= 86_400, "`send_timeout` must be above 0, and at most a day")
        require(name is None or is_name(name), "`name` must be 1 to 256 bytes of UTF-8", "INVALID_PRODUCER_NAME")
        self._client = client._blocking
        self._link = self._client._link
        self._name = ProducerName(self._link, name) if name else None
        self._pipeline = Pipeline(self._link, self._name, timeout, buffer_bytes_max)
        self._client._producers.add(self)
        atexit.register(self._close_at_exit)

    def send(self, topic: str, group: str, *values: Value, **options: Unpack[Options]) -> Receipts:
        """Stores all values or none, and returns their receipts. Raises SeriatimError."""
        receipts: Receipts = self._add_blocking(topic, group, values, options).result()
        return receipts

    def enqueue(self, topic: str, group: str, *values: Value, **options: Unpack[Options]) -> Future[Receipts]:
        """Like `send`, but waits only while the buffer is full. Use it in a loop, then `flush`.

        In a future's callback it can't wait, and raises BUFFER_FULL as `submit` does.
        """
        future = ThreadFuture()
        may_wait = not self._pipeline.is_in_callback()
        send = self._add(topic, group, values, options, future, waits=may_wait)
        if may_wait and (space := self._pipeline.space_for(send)):
            space.result()
        return future

    def submit(self, topic: str, group: str, *values: Value, **options: Unpack[Options]) -> Future[Receipts]:
        """Like `enqueue`, but never waits. Raises BUFFER_FULL if the buffer is full."""
        future = ThreadFuture()
        self._add(topic, group, values, options, future, waits=False)
        return future

    def submit_cancel(self, topic: str, group: str, name: str) -> Future[bool | None]:
        """Cancels a timer, in order with the sends.

        The future says whether the timer was pending. None: the node does not know.
        """
        future = ThreadFuture()
        self._add(topic, group, (), {"timers": [CancelTimer(name)]}, future, waits=False, gives_cancel_result=True)
        return future

    def send_async(
        self, topic: str, group: str, *values: Value, **options: Unpack[Options]
    ) -> asyncio.Future[Receipts]:
        """Like `submit`, for asyncio. The call fixes the order. Cancelling ends only the wait."""
        future = LoopFuture(loop=asyncio.get_running_loop())
        self._add(topic, group, values, options, future, waits=False)
        return future

    async def enqueue_async(
        self, topic: str, group: str, *values: Value, **options: Unpack[Options]
    ) -> asyncio.Future[Receipts]:
        """Like `enqueue`, for asyncio. Cancelling ends only the wait."""
        future = LoopFuture(loop=asyncio.get_running_loop())
        send = self._add(topic, group, values, options, future, waits=True)
        if space := self._pipeline.space_for(send):
            await asyncio.wrap_future(space)
        elif send.number % SENDS_PER_TURN == 0:
            await asyncio.sleep(0)
        return future

    def positions(self, topic: str, groups: Sequence[str]) -> list[GroupPosition]:
        """Says how far this producer's name has come in each group. It also takes the name over."""
        name = self._name
        if name is None:
            raise SeriatimError("INVALID_ARGUMENT", "only a producer with a `name` has positions")
        require(not isinstance(groups, str), "`groups` must be a list of groups")
        for group in groups:
            check_group(group)
        found: list[GroupPosition] = []
        for start in range(0, max(1, len(groups)), POSITIONS_PER_REQUEST):
            ask = functools.partial(_positions, name, topic, groups[start : start + POSITIONS_PER_REQUEST])
            found += self._link.retry(ask, self._pipeline.timeout)
        return found

    async def positions_async(self, topic: str, groups: Sequence[str]) -> list[GroupPosition]:
        """Like `positions`, for asyncio."""
        return await in_thread(self._link.pool, lambda: self.positions(topic, groups))

    def resume_group(self, topic: str, group: str) -> None:
        """Lets a halted group take sends again."""
        self._pipeline.resume((topic, group))

    def flush(self) -> None:
        """Waits until each earlier send is stored or has failed.

        Raises:
            SendsLostError: A send that it has waited for has failed. Or a send has failed earlier,
                and the program has not looked at its future.
        """
        require(not self._pipeline.is_in_callback(), "a callback can't wait for other sends")
        flushed = self._pipeline.flush()
        try:
            flushed.result()
        finally:
            self._pipeline.give_up(flushed)

    async def flush_async(self) -> None:
        """Like `flush`, for asyncio."""
        await self._await_flush(self._pipeline.flush())

    def close(self) -> None:
        """Takes no more sends, and flushes. The program's exit calls it, and logs lost sends."""
        close_without_deadlock(self._close)

    async def close_async(self) -> None:
        """Like `close`, for asyncio."""
        await self._await_flush(self._pipeline.flush(closes=True))
        atexit.unregister(self._close_at_exit)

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

    async def _await_flush(self, flushed: Future[None]) -> None:
        try:
            await asyncio.wrap_future(flushed)
        finally:
            self._pipeline.give_up(flushed)

    def _close(self) -> None:
        closed = self._pipeline.flush(closes=True)
        try:
            closed.result()
        finally:
            self._pipeline.give_up(closed)
            if closed.done():
                atexit.unregister(self._close_at_exit)

    def _close_at_exit(self) -> None:
        try:
            self.close()
        except SendsLostError as error:
            log.error("%s", error)

    def _add_blocking(
        self, topic: str, group: str, values: Sequence[Value], options: Options, **kind: Any
    ) -> Future[Any]:
        """For a caller that waits for the result, and so needs no wait for space."""
        require(not self._pipeline.is_in_callback(), "use `submit` in a callback")
        future = ThreadFuture()
        future._see()
        self._add(topic, group, values, options, future, waits=True, **kind)
        return future

    def _add_awaited(
        self, topic: str, group: str, values: Sequence[Value], options: Options, **kind: Any
    ) -> asyncio.Future[Any]:
        future = LoopFuture(loop=asyncio.get_running_loop())
        self._add(topic, group, values, options, future, waits=True, **kind)
        return future

    def _add(
        self,
        topic: str,
        group: str,
        values: Sequence[Value],
        options: Options,
        future: SendFuture,
        *,
        waits: bool,
        subscription: str = "",
        gives_cancel_result: bool = False,
    ) -> Send:
        end_span = None
        if values and (tracing := self._client._tracing):
            headers, end_span = tracing.start_send(topic, group, len(values), options.get("headers") or {})
            options = {**options, "headers": headers}
        try:
            send = Send(topic, group, values, options, future)
            send.end_span = end_span
            send.gives_cancel_result = gives_cancel_result
            if subscription:
                send.subscription = subscription
                send.halts = False
            self._check_size(send, may_block=not (waits and isinstance(future, LoopFuture)))
            self._pipeline.add(send, may_overfill=waits)
        except Exception as error:
            if end_span:
                end_span(error)
            raise
        return send

    def _check_size(self, send: Send, may_block: bool) -> None:
        if self._link.limits is None and send.size > DEFAULT_LIMITS.message_bytes_max:  # The node might allow more.
            if not may_block:
                send.own_run = True
                send.halts = False  # The node refuses it in place of this check.
                return
            self._link.retry(self._link.capabilities)
        send.check(self._link.limits or DEFAULT_LIMITS)


def _positions(
    name: ProducerName, topic: str, groups: Sequence[str], node: Connection, timeout: float
) -> list[GroupPosition]:
    positions = []
    for position in name.positions(node, topic, groups, timeout):
        if isinstance(position, SeriatimError):
            raise position
        positions.append(position)
    return positions
