"""The asyncio twin of `Subscription`."""

from collections.abc import AsyncIterator, Callable, Mapping
from typing import Generic, TypeVar, Unpack

from ._awaiting import awaitable, in_thread, items_of
from ._batch import Batch
from ._caller import CallOptions
from ._receipt import Receipt
from ._step import Step
from ._subscription import Audit, BatchOptions, Subscription, WorkerOptions
from ._time import Duration
from ._worker import Worker
from .admin import ResolveGroupResponse, WaitingGroup, WaitKind

V = TypeVar("V")
S = TypeVar("S")
R = TypeVar("R")


class AsyncSubscription(Generic[V, S, R]):
    """A `Subscription` whose calls are awaited. `AsyncTopic.subscription` makes it."""

    def __init__(self, blocking: Subscription[V, S, R]):
        self.topic = blocking.topic
        self.name = blocking.name
        self._blocking = blocking
        self._pool = blocking._client._link.awaited_pool

    def __repr__(self) -> str:
        return f"AsyncSubscription({self.topic!r}, {self.name!r})"

    create = awaitable(Subscription.create)
    ensure = awaitable(Subscription.ensure)
    describe = awaitable(Subscription.describe)
    alter = awaitable(Subscription.alter)
    delete = awaitable(Subscription.delete)
    explain = awaitable(Subscription.explain)
    resolve = awaitable(Subscription.resolve)
    rewind = awaitable(Subscription.rewind)
    cancel = awaitable(Subscription.cancel)
    pause = awaitable(Subscription.pause)
    resume = awaitable(Subscription.resume)

    def worker(self, handler: Callable[[Step[V, S, R]], object], **options: Unpack[WorkerOptions]) -> Worker:
        """Makes a worker. Run it with `async with` or `run_async`."""
        return self._blocking.worker(handler, **options)

    async def run_batch(
        self, handler: Callable[[Batch[V]], object], *, signals: bool = True, **options: Unpack[BatchOptions]
    ) -> None:
        """Like `Subscription.run_batch`, on the caller's loop. Cancelling it is a graceful stop."""
        await self.batch_worker(handler, **options).run_async(signals=signals)

    def batch_worker(self, handler: Callable[[Batch[V]], object], **options: Unpack[BatchOptions]) -> Worker:
        """Makes the worker of `run_batch`, for its status, for `async with`, or for a test."""
        return self._blocking.batch_worker(handler, **options)

    async def call(self, group: str, value: V, **options: Unpack[CallOptions]) -> R:
        """Sends a message, and returns the reply of its step. Cancelling ends only the wait.

        Raises:
            CallError: The message is stored, but there is no reply, or the step has refused it.
            SeriatimError: The send has failed. If its outcome is unknown, repeat it with its id.
        """
        reply: R = await self._blocking._caller.call_async(group, value, options)
        return reply

    async def wait_for_reply(self, receipt: Receipt, *, timeout: Duration | None = None) -> R:
        """Waits for the reply to a stored message, and sends nothing. Raises CallError."""
        reply: R = await self._blocking._caller.wait_async(receipt, timeout)
        return reply

    async def state(self, group: str) -> S | None:
        """Gives the committed state of a group, or None."""
        return await in_thread(self._pool, lambda: self._blocking.state(group))

    async def states(self, *, prefix: str = "") -> AsyncIterator[tuple[str, S]]:
        """Gives each group that has a state, with that state. The list is no snapshot."""
        async for group, data, code in items_of(self._pool, self._blocking._state_pages(prefix)):
            yield group, self._blocking._decode_state(group, data, code)

    async def set_state(self, group: str, state: S | None, *, head_sequence: int = 0, **audit: Unpack[Audit]) -> None:
        """Corrects or removes a state. With `head_sequence`, it overwrites no later step.

        The stored fields that the type does not declare remain, unless it can't read the stored
        state. `Client.admin.set_state` stores exactly its bytes.
        """
        blocking = self._blocking
        await in_thread(self._pool, lambda: blocking.set_state(group, state, head_sequence=head_sequence, **audit))

    def waiting_groups(
        self, *, kind: WaitKind = WaitKind.UNSPECIFIED, prefix: str = "", with_retrying: bool = True
    ) -> AsyncIterator[WaitingGroup]:
        """Lists the groups that are parked, paused, postponed, blocked or retrying, by name."""
        return items_of(self._pool, self._blocking._waiting_pages(kind, prefix, with_retrying))

    async def replace(
        self,
        group: str,
        value: V,
        *,
        headers: Mapping[str, str] | None = None,
        head_sequence: int = 0,
        with_retrying: bool = True,
        **audit: Unpack[Audit],
    ) -> ResolveGroupResponse:
        """Lets a group go on with `value` in place of its failed message. See `resolve`."""
        replace = self._blocking.replace
        return await in_thread(
            self._pool,
            lambda: replace(
                group, value, headers=headers, head_sequence=head_sequence, with_retrying=with_retrying, **audit
            ),
        )
