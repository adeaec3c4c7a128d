"""Lets asyncio wait for the blocking parts of the package."""

import asyncio
import contextvars
import functools
import threading
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from concurrent.futures import Future
from typing import Any, Concatenate, ParamSpec, TypeVar

from ._threads import ThreadPool

Out = TypeVar("Out")
Arguments = ParamSpec("Arguments")

abandoned: contextvars.ContextVar[threading.Event | None] = contextvars.ContextVar("abandoned", default=None)
"""The event is set when the awaiting task is cancelled. A call then makes no further attempt."""


def running_future() -> Future[Any]:
    """Makes a future that nobody can cancel."""
    future: Future[Any] = Future()
    future.set_running_or_notify_cancel()
    return future


async def in_thread(pool: ThreadPool, function: Callable[[], Out]) -> Out:
    """Unlike `asyncio.to_thread`, it takes no thread from the program during an outage."""
    future: Future[Out] = running_future()
    given_up = threading.Event()

    def run() -> None:
        if given_up.is_set():
            return
        abandoned.set(given_up)
        try:
            future.set_result(function())
        except BaseException as error:
            future.set_exception(error)

    pool.submit(functools.partial(contextvars.copy_context().run, run))
    try:
        return await asyncio.wrap_future(future)
    finally:
        given_up.set()


async def items_of(pool: ThreadPool, pages: Iterator[list[Out]]) -> AsyncIterator[Out]:
    """Fetches each page in a thread, and gives its items."""
    while (page := await in_thread(pool, lambda: next(pages, None))) is not None:
        for item in page:
            yield item


def awaitable(
    method: Callable[Concatenate[Any, Arguments], Out],
) -> Callable[Concatenate[Any, Arguments], Coroutine[Any, Any, Out]]:
    """Makes the asyncio twin of a method, for a class that has `_blocking` and `_pool`."""

    @functools.wraps(method)
    async def twin(self: Any, /, *args: Arguments.args, **keywords: Arguments.kwargs) -> Out:
        return await in_thread(self._pool, lambda: method(self._blocking, *args, **keywords))

    return twin
