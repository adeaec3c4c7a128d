"""The futures of sends. They notice whether the program has looked at them."""

import asyncio
from collections.abc import Callable, Generator
from concurrent.futures import Future
from typing import Any

from .._errors import SeriatimError


class Observed:
    """A failure that the program has seen is not a loss for `flush` and `close` to report."""

    _is_seen = False
    _has_waiter = False  # A thread is about to see the result.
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
        return self._wait(Future.result, timeout)

    def exception(self, timeout: float | None = None) -> BaseException | None:
        error: BaseException | None = self._wait(Future.exception, timeout)
        self._see()
        return error

    def _wait(self, read: Callable[[Future[Any], float | None], Any], timeout: float | None) -> Any:
        self._has_waiter = True
        try:
            try:
                return read(self, timeout)
            except TimeoutError:
                self._has_waiter = False
                return read(self, 0)  # A failure might have counted as seen just now.
        except SeriatimError:
            self._see()
            raise
        except BaseException:
            self._has_waiter = False
            raise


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


SendFuture = ThreadFuture | LoopFuture
