"""Consumes a subscription."""

import asyncio
import contextvars
import functools
import inspect
import os
import platform
import re
import threading
from collections.abc import Callable
from concurrent.futures import Executor, Future, ProcessPoolExecutor
from typing import TYPE_CHECKING, Self

from ._arguments import count_of, flag_of, instance_of, name_of
from ._awaiting import in_thread, running_future
from ._client import Client
from ._errors import SeriatimError, require
from ._task import Task
from ._threads import start_thread
from ._time import Duration, checked_seconds, seconds_of
from ._worker_status import WorkerState, WorkerStatus
from ._working.job import Setup
from ._working.session import Session
from ._working.signals import stop_on_signals, waking
from ._working.step_merge import StepMerges
from .v1.work_pb2 import WorkOpen

if TYPE_CHECKING:
    from ._async_client import AsyncClient


class Worker:
    """Calls a handler for the tasks of a subscription, and reconnects by itself. It runs once.

    `Subscription.worker` makes one with decoded values. The constructor makes one whose handler
    gets a `Task` of bytes. `run` and `run_async` work in the foreground. `with` and `async with`
    work in the background until the block ends.

    Args:
        handler: A plain function runs in a thread. An `async def` runs on your loop. If either
            returns one future, such as that of `enqueue`, the worker waits for the future, and
            treats its error as if the handler had raised it. The worker waits for no other send.
            An exception that the handler returns counts as raised.
        concurrency: The most tasks at a time, each of another group.
        messages_per_task: The most messages that one call of the handler gets.
        task_timeout: The time until a task fails and is cancelled. None or 0: no limit. The
            handler keeps its slot and its group until it returns.
        stop_timeout: The time that a stop waits before it cancels the handlers. Their messages come
            again, and count no failure.
        executor: Runs the plain handlers, in place of the worker's own threads. You shut it down.
    """

    def __init__(
        self,
        client: "Client | AsyncClient",
        topic: str,
        subscription: str,
        handler: Callable[[Task], object],
        *,
        concurrency: int = 4,
        messages_per_task: int = 1,
        task_timeout: Duration | None = 0,
        stop_timeout: Duration = 30,
        executor: Executor | None = None,
    ):
        self.client = instance_of(Client, getattr(client, "_blocking", client), "client")
        self.topic = name_of(topic, "topic", "INVALID_TOPIC_NAME")
        self.subscription = name_of(subscription, "subscription", "INVALID_SUBSCRIPTION")
        self.handler = handler
        self.concurrency = count_of(concurrency, "concurrency", 1, 1024)
        self.messages_per_task = count_of(messages_per_task, "messages_per_task", 1, 2**32 - 1)
        self.task_timeout = 0 if task_timeout is None else checked_seconds(task_timeout, "task_timeout")
        self.stop_timeout = seconds_of(stop_timeout, "stop_timeout")
        self.executor = executor
        require(callable(handler), f"`handler` must be a function, not {handler!r}")
        require(min(self.task_timeout, self.stop_timeout) >= 0, "a timeout must not be negative")
        require(executor is None or hasattr(executor, "submit"), "`executor` must be an Executor")
        is_threaded = not isinstance(self.executor, ProcessPoolExecutor)
        require(is_threaded, "`executor` must use threads; a handler can return the future of a process pool")
        self._batch = 0  # Above 0: a task has up to this many messages of any groups.
        self._session = Session(self.client._link)
        self._started = threading.Lock()
        self._ended: Future[None] = running_future()

    @property
    def status(self) -> WorkerStatus:
        """Whether tasks can come at the moment."""
        return self._session.status

    def run(self, *, signals: bool = True) -> None:
        """Works until `stop`, Ctrl-C or SIGTERM. Raises the errors that a retry can't fix.

        A second signal has its usual effect. To handle signals yourself, pass `signals=False`.
        """
        flag_of(signals, "signals")
        serve = self._prepare(None)
        with stop_on_signals(self.stop, signals):
            serve()
        self._ended.result()

    async def run_async(self, *, signals: bool = True) -> None:
        """Like `run`, on the caller's loop. Cancelling it once is a graceful stop."""
        flag_of(signals, "signals")
        serve = self._prepare(asyncio.get_running_loop())
        with stop_on_signals(self.stop, signals):
            start_thread(serve)
            await self._await_end()

    def stop(self, timeout: Duration | None = None) -> None:
        """Takes no more tasks, and returns at once. Any thread or signal handler can call it.

        Handlers that run longer than `timeout`, or else `stop_timeout`, are cancelled.
        """
        self._session.stop(seconds_of(self.stop_timeout if timeout is None else timeout))

    def wait(self) -> None:
        """Waits until a worker in the background has ended, and raises its error."""
        self._ended.result()

    async def wait_async(self) -> None:
        """Like `wait`, for asyncio. Cancelling ends only the wait."""
        await asyncio.wrap_future(self._ended)

    def wait_until_connected(self, timeout: Duration = 30) -> None:
        """Waits until tasks can come from all partitions. Raises the worker's error if it ends."""
        self._wait_for_stream(0, seconds_of(timeout))

    async def wait_until_connected_async(self, timeout: Duration = 30) -> None:
        """Like `wait_until_connected`, for asyncio."""
        await in_thread(self.client._link.pool, lambda: self.wait_until_connected(timeout))

    def __enter__(self) -> Self:
        start_thread(self._prepare(None))
        return self

    def __exit__(self, _type: object, raised: object, _traceback: object) -> None:
        """Stops and waits. Raises the worker's error, unless the block has raised."""
        self.stop()
        if (error := self._ended.exception()) and raised is None:
            raise error

    async def __aenter__(self) -> Self:
        start_thread(self._prepare(asyncio.get_running_loop()))
        return self

    async def __aexit__(self, _type: object, raised: object, _traceback: object) -> None:
        self.stop()
        try:
            await self._await_end()
        except Exception:
            if raised is None:
                raise

    async def _await_end(self) -> None:
        ended = asyncio.wrap_future(self._ended)
        with waking(ended.get_loop()):
            try:
                await asyncio.shield(ended)
            except asyncio.CancelledError:
                self.stop()
                await ended
                raise
            finally:
                self.stop(0)

    def _wait_for_stream(self, after: int, seconds: float) -> None:
        """Waits for a connected stream whose number is above `after`."""
        session = self._session

        def is_connected() -> bool:
            return session.streams > after and session.status.state is WorkerState.CONNECTED

        with session.changed:
            session.changed.wait_for(lambda: is_connected() or session.has_ended, seconds)
            if is_connected():
                return
        if not session.has_ended:
            raise SeriatimError("DEADLINE", f"the worker is not connected: {session.status}")
        self._ended.result()
        raise SeriatimError("CLOSED", "the worker has stopped")

    def _prepare(self, loop: asyncio.AbstractEventLoop | None) -> Callable[[], None]:
        """Gives the function that works until the worker ends, and then resolves `_ended`."""
        is_async = is_coroutine_function(self.handler)
        require(loop or not is_async, "an `async def` handler needs `run_async` or `async with`")
        opening = WorkOpen(
            topic=self.topic,
            subscription=self.subscription,
            worker=re.sub(r"[^A-Za-z0-9._-]", "-", f"{platform.node()[:100]}-{os.getpid()}"),
            concurrency=self.concurrency,
            messages_per_task=self.messages_per_task,
            task_timeout_ms=round(self.task_timeout * 1000),
            answers_heartbeats=True,
            batch=self._batch,
        )
        require(self._started.acquire(blocking=False), "a worker runs only once", "CLOSED")
        self.client._sessions.add(self._session)
        tracing = self.client._tracing
        start_span = functools.partial(tracing.start_process, self.topic, self.subscription) if tracing else None
        context = contextvars.copy_context()
        name = f"the worker of {self.topic}/{self.subscription}"
        setup = Setup(
            name,
            self.topic,
            self.handler,
            self.messages_per_task,
            self.task_timeout,
            loop,
            context,
            start_span,
            is_async,
            StepMerges(name, self.client._merges),
            self._batch > 0,
        )

        def serve() -> None:
            try:
                self._session.serve(opening, setup, self.executor, self.stop_timeout)
            except BaseException as error:
                self._ended.set_exception(error)
            else:
                self._ended.set_result(None)

        return serve


def is_coroutine_function(handler: object) -> bool:
    """Also true for an object with an `async def __call__`."""
    return inspect.iscoroutinefunction(handler) or inspect.iscoroutinefunction(type(handler).__call__)
