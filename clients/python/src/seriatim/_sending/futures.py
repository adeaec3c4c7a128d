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

    def _see(self) -> None:
        self._is_seen = True
        if self._on_seen:
            self._on_seen()


class ThreadFuture(Observed, Future[Any]):
    """It runs from the start. Saying so here is cheaper than changing its state."""

    def cancel(self) -> bool:
        return False

    def running(self) -> bool:
        return not self.done()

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


class LoopFuture(Observed, asyncio.Future[Any]):
    def result(self) -> Any:
        try:
            return asyncio.Future.result(self)
        except SeriatimError:
            self._see()
            raise

    def exception(self) -> BaseException | None:
        error = asyncio.Future.exception(self)
        self._see()
        return error

    def __await__(self) -> Generator[Any, None, Any]:
        if not self.done():
            self._asyncio_future_blocking = True
            yield self
        return self.result()

    __iter__ = __await__


class SubmittedLoopFuture(LoopFuture):
    """For `send_async`. A program that cancels it gives its result up, and `close` stays silent."""

    def cancel(self, msg: object = None) -> bool:
        is_cancelled = asyncio.Future.cancel(self, msg)
        if is_cancelled:
            self._see()
        return is_cancelled


SendFuture = ThreadFuture | LoopFuture
