"""The futures of sends. They notice whether the program has looked at them."""

import asyncio
from collections.abc import Callable, Generator
from concurrent.futures import Future
from typing import Any

from .._errors import SeriatimError


class Observed:
    """A failure that the program has seen is not a loss for `flush` and `close` to report."""

    _is_seen = False
    _on_seen: Callable[[], None] | None = None

    def when_seen(self, callback: Callable[[], None]) -> None:
        """The callback might run more than once."""
        self._on_seen = callback
        if self._is_seen:
            callback()

    def _see(self) -> None:
        self._is_seen = True
        if self._on_seen:
            self._on_seen()


class ThreadFuture(Observed, Future[Any]):
    def __init__(self) -> None:
        Future.__init__(self)
        self.set_running_or_notify_cancel()

    def result(self, timeout: float | None = None) -> Any:
        try:
            return Future.result(self, timeout)
        except SeriatimError:
            self._see()
            raise

    def exception(self, timeout: float | None = None) -> BaseException | None:
        error = Future.exception(self, timeout)
        self._see()
        return error

    def add_done_callback(self, fn: Callable[[Future[Any]], object]) -> None:
        self._see()
        Future.add_done_callback(self, fn)


class LoopFuture(Observed, asyncio.Future[Any]):
    def result(self) -> Any:
        if self.done() and not self.cancelled():
            self._see()
        return asyncio.Future.result(self)

    def exception(self) -> BaseException | None:
        error = asyncio.Future.exception(self)
        self._see()
        return error

    def cancel(self, msg: object = None) -> bool:
        """A program that gives up its wait knows that the send can fail."""
        is_cancelled = asyncio.Future.cancel(self, msg)
        if is_cancelled:
            self._see()
        return is_cancelled

    def __await__(self) -> Generator[Any, None, Any]:
        if not self.done():
            self._asyncio_future_blocking = True
            yield self
        return self.result()

    __iter__ = __await__


SendFuture = ThreadFuture | LoopFuture
