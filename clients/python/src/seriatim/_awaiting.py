"""Lets asyncio wait for the blocking parts of the package."""

import asyncio
import contextlib
import contextvars
import functools
import inspect
import threading
import time
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from concurrent.futures import Future
from typing import Any, Concatenate, ParamSpec, TypeVar

from ._errors import SeriatimError, require
from ._threads import ThreadPool
from ._time import Duration, seconds_of

Out = TypeVar("Out")
Arguments = ParamSpec("Arguments")
CALL_SECONDS = 30
WAITING_CALLS_MAX = 100_000

abandoned: contextvars.ContextVar[Callable[[], bool]] = contextvars.ContextVar("abandoned", default=lambda: False)
"""Gives true once the awaiting task is cancelled. A call then makes no further attempt."""

queued_seconds = contextvars.ContextVar("queued_seconds", default=0.0)
"""The part of a call's timeout that it has spent waiting for a thread."""


def running_future() -> Future[Any]:
    """Makes a future that nobody can cancel."""
    future: Future[Any] = Future()
    future.set_running_or_notify_cancel()
    return future


async def in_thread(pool: ThreadPool, function: Callable[[], Out], timeout: Duration = CALL_SECONDS) -> Out:
    """Unlike `asyncio.to_thread`, it takes no thread from the program during an outage.

    If the function has not started within `timeout`, it never does.
    """
    require(pool.waiting() < WAITING_CALLS_MAX, "too many calls are waiting", "BUFFER_FULL")
    require(seconds_of(timeout) > 0, "`timeout` must be above 0")
    future: Future[Out] = running_future()
    claim, queued_at = threading.Lock(), time.monotonic()
    # `Task.cancel` cancels this at once. The program can repeat the call before the task runs on.
    awaited = asyncio.wrap_future(future)

    def expire() -> None:
        if claim.acquire(blocking=False):
            future.set_exception(SeriatimError("DEADLINE", "the call was still waiting behind earlier calls"))

    def run() -> None:
        if awaited.cancelled() or not claim.acquire(blocking=False):
            return
        queued_seconds.set(time.monotonic() - queued_at)
        abandoned.set(awaited.cancelled)
        try:
            future.set_result(function())
        except BaseException as error:
            future.set_exception(error)

    pool.submit(functools.partial(contextvars.copy_context().run, run))
    limit = asyncio.get_running_loop().call_later(seconds_of(timeout), expire)
    try:
        return await awaited
    finally:
        limit.cancel()
        with contextlib.suppress(RuntimeError):  # A pending task can outlive its loop.
            awaited.cancel()


async def items_of(pool: ThreadPool, pages: Iterator[list[Out]]) -> AsyncIterator[Out]:
    """Fetches each page in a thread, and gives its items."""
    while (page := await in_thread(pool, lambda: next(pages, None))) is not None:
        for item in page:
            yield item


def awaitable(
    method: Callable[Concatenate[Any, Arguments], Out],
) -> Callable[Concatenate[Any, Arguments], Coroutine[Any, Any, Out]]:
    """Makes the asyncio twin of a method, for a class that has `_blocking` and `_pool`."""
    parameter = inspect.signature(method).parameters.get("timeout")
    default = parameter.default if parameter else CALL_SECONDS

    @functools.wraps(method)
    async def twin(self: Any, /, *args: Arguments.args, **keywords: Arguments.kwargs) -> Out:
        timeout: Any = keywords.get("timeout", default)
        return await in_thread(self._pool, lambda: method(self._blocking, *args, **keywords), timeout)

    return twin
