"""Carries items from the threads that read streams to one consumer."""

import contextlib
import threading
from collections import deque
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from typing import Any, Generic, TypeVar

import grpc

from .._awaiting import running_future
from .._connection import Connection
from .._transport.link import Link
from .._transport.stream_watch import StreamWatch

Item = TypeVar("Item")
BATCHES_MAX = 2


class Feed(Generic[Item]):
    """A source yields batches, and waits while the consumer is behind."""

    def __init__(self, link: Link, watch: StreamWatch):
        self.link = link
        self.closed = threading.Event()
        self._watch = watch
        self.changed = threading.Condition()
        self._batches: deque[list[Item]] = deque()
        self._sources = 0
        self._unopened = 0  # Sources that have yielded nothing yet.
        self._error: Exception | None = None
        self._calls: set[grpc.RpcContext] = set()
        self._waiter: Future[None] | None = None

    def add(self, source: Iterator[list[Item]]) -> None:
        with self.changed:
            self.link.pool.submit(lambda: self._pump(source))
            self._sources += 1
            self._unopened += 1

    def responses(self, method: Callable[[Connection], Any], request: object) -> Iterator[Any]:
        """Makes one attempt of a call with a stream of responses. It ends when the feed closes."""
        with self.link.connect(may_lack_method=True) as shared, self.link.place_stream(shared) as node:
            call = method(node)(request, metadata=node.metadata)
            self._calls.add(call)
            try:
                if self.closed.is_set():
                    return
                with self._watch.watching(node, call) as watched:
                    for response in call:
                        watched.has_heard = True
                        yield response
            except grpc.RpcError:
                if not self.closed.is_set():
                    raise
            finally:
                self._calls.discard(call)
                call.cancel()

    def take(self) -> list[Item] | Future[None] | None:
        """Gives a batch, or what to wait for, or None at the end. Raises a source's error once."""
        with self.changed:
            if self._batches:
                self.changed.notify_all()
                return self._batches.popleft()
            self._raise_error()
            return None if self.closed.is_set() or not self._sources else self._new_waiter()

    def opening(self) -> Future[None] | None:
        """Gives what to wait for while a source has not begun."""
        with self.changed:
            if not self._batches:
                self._raise_error()
            return self._new_waiter() if self._unopened and not self.closed.is_set() else None

    def close(self) -> None:
        with self.changed:
            self._batches.clear()
            self._error = None
            self._end()

    def _pump(self, source: Iterator[list[Item]]) -> None:
        is_open = False
        try:
            with contextlib.closing(source):  # type: ignore[type-var]
                for batch in source:
                    with self.changed:
                        self._unopened -= not is_open
                        is_open = True
                        self._wake()
                        self._put(batch)
                    if self.closed.is_set():
                        return
        except Exception as error:
            with self.changed:
                if not self.closed.is_set():
                    self._error = error
                    self._end()
        finally:
            with self.changed:
                self._unopened -= not is_open
                self._sources -= 1
                self._wake()

    def _put(self, batch: list[Item]) -> None:
        while batch and len(self._batches) >= BATCHES_MAX and not self.closed.is_set():
            self.changed.wait()
        if batch and not self.closed.is_set():
            self._batches.append(batch)
            self._wake()

    def _end(self) -> None:
        self.closed.set()
        self.changed.notify_all()
        self._wake()
        for call in self._calls.copy():
            call.cancel()

    def _raise_error(self) -> None:
        error, self._error = self._error, None
        if error:
            raise error

    def _new_waiter(self) -> Future[None]:
        self._waiter = running_future()
        return self._waiter

    def _wake(self) -> None:
        waiter, self._waiter = self._waiter, None
        if waiter:
            waiter.set_result(None)
