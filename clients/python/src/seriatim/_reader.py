"""Iterators over what a node streams."""

import asyncio
import concurrent.futures
import time
import weakref
from collections import deque
from collections.abc import Callable
from typing import Any, Generic, Self, TypeVar

from ._reading.feed import Feed
from ._time import Duration, seconds_of

Item = TypeVar("Item")


class _Source(Generic[Item]):
    def __init__(self, feed: Feed[Any], convert: Callable[[Any], Item]):
        self._feed = feed
        self._convert = convert
        self._items: deque[Any] = deque()
        self._finalizer = weakref.finalize(self, feed.close)  # For a loop that ends with `break`.
        self._finalizer.atexit = False

    def close(self) -> None:
        """Ends the streams, and a loop that waits. Any thread can call it."""
        self._feed.close()
        self._items = deque()


class Reader(_Source[Item]):
    """An iterator for one thread. `with` waits until its streams are open, and closes them.

    A reader keeps one thread for its group, or one for each partition.
    """

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Item:
        try:
            return self.get()
        except EOFError:
            raise StopIteration from None

    def get(self, timeout: Duration | None = None) -> Item:
        """Like `next`, but raises TimeoutError if nothing comes in time. You can ask again.

        At the end, it raises EOFError.
        """
        deadline = None if timeout is None else time.monotonic() + seconds_of(timeout)
        while not (items := self._items):
            taken = self._feed.take()
            if taken is None:
                raise EOFError("the reader has ended")
            if isinstance(taken, concurrent.futures.Future):
                taken.result(None if deadline is None else deadline - time.monotonic())
            else:
                self._items = deque(taken)
        return self._convert(items.popleft())

    def __enter__(self) -> Self:
        try:
            while opening := self._feed.opening():
                opening.result()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _for_asyncio(self) -> "AsyncReader[Item]":
        """Hands the streams over."""
        self._finalizer.detach()
        return AsyncReader(self._feed, self._convert)


class AsyncReader(_Source[Item]):
    """Like `Reader`, for `async for` and `async with`. Cancelling a wait loses nothing."""

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Item:
        while not (items := self._items):
            taken = self._feed.take()
            if taken is None:
                raise StopAsyncIteration
            if isinstance(taken, concurrent.futures.Future):
                await asyncio.wrap_future(taken)
            else:
                self._items = deque(taken)
                await asyncio.sleep(0)  # A long history must not starve the other tasks.
        return self._convert(items.popleft())

    async def __aenter__(self) -> Self:
        try:
            while opening := self._feed.opening():
                await asyncio.wrap_future(opening)
        except BaseException:
            self.close()
            raise
        return self

    async def aclose(self) -> None:
        """Like `close`, for `contextlib.aclosing`."""
        self.close()

    async def __aexit__(self, *_: object) -> None:
        self.close()
