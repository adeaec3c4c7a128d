import asyncio
import contextlib
import contextvars
import inspect
import os
import platform
import queue
import re
import signal
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import grpc

from ._client import Client, Connection, pause_seconds, start_thread
from ._errors import RETRYABLE, SeriatimError, log, require
from ._task import Job, Task
from .v1 import work_pb2 as api
from .v1.work_pb2_grpc import WorkersStub

SILENCE_SECONDS_MAX, TICK_SECONDS = 5, 0.1
CLEANUP_SECONDS_MAX = 2  # For cancelled handlers, after the time limit of a stop.
_SIGNALS: dict[int, "signal._HANDLER"] = {signal.SIGINT: signal.default_int_handler, signal.SIGTERM: signal.SIG_DFL}
_signalled: list["Worker"] = []


class _Stream:
    def __init__(self, node: Connection, events: "queue.SimpleQueue[_Event]"):
        self.requests: queue.SimpleQueue[api.WorkRequest | None] = queue.SimpleQueue()
        self.jobs: dict[int, Job] = {}  # The tasks that have no result.
        self.waiting: list[Job] = []  # Not started: older handlers might have their slot or group.
        self.silent_seconds, self.stop_sent, self._events = 0.0, False, events
        self.call = WorkersStub(node.channel).Work(iter(self.requests.get, None), metadata=node.metadata)
        start_thread(self._read)

    def answer(self, job: Job) -> None:
        if self.jobs.get(job.result.task) is job:
            job.result.outcome = job.result.outcome or api.TASK_OUTCOME_FAILED
            self.requests.put(api.WorkRequest(results=[self.jobs.pop(job.result.task).result]))

    def _read(self) -> None:
        with contextlib.suppress(grpc.RpcError):
            for response in self.call:
                self._events.put((self, response))
        self._events.put((self, None))


_Event = tuple[_Stream, api.WorkResponse | None] | Job


@dataclass(eq=False)
class Worker:
    """Calls `handler(task)` for the tasks of a subscription. It runs once. Times are in seconds."""

    client: Client
    topic: str
    subscription: str
    handler: Callable[[Task], object]
    concurrency: int = 4
    messages_per_task: int = 1
    task_timeout: float = 0
    stop_timeout: float = 30

    def __post_init__(self) -> None:
        require(callable(self.handler), f"`handler` must be a function, not {self.handler!r}")
        require(0 < self.concurrency <= 1024, "`concurrency` must be 1 to 1,024")
        self._events: queue.SimpleQueue[_Event] = queue.SimpleQueue()
        self._running: dict[str | int, Job] = {}
        self._failures, self._started, self._stop_by = 0, threading.Lock(), 0.0

    def run(self, *, signals: bool = True) -> None:
        """Works until `stop`, Ctrl-C or SIGTERM. Raises the errors that a retry can't fix."""
        require(not inspect.iscoroutinefunction(self.handler), "an `async def` handler needs `run_async`")
        with _stop_on_signals(self, signals):
            self._serve(None)

    async def run_async(self, *, signals: bool = True) -> None:
        """Like `run`, on the caller's loop. Cancelling it once is a graceful stop."""
        loop, thread = asyncio.get_running_loop(), ThreadPoolExecutor(1)
        with _stop_on_signals(self, signals):
            ended = loop.run_in_executor(thread, contextvars.copy_context().run, self._serve, loop)
            try:
                await asyncio.shield(ended)
            except asyncio.CancelledError:
                self.stop()
                await ended
                raise
            finally:
                self._stop_by = time.monotonic()
                thread.shutdown(wait=False)

    def stop(self) -> None:
        """Takes no more tasks, and returns at once. Any thread or signal handler can call it."""
        self._stop_by = self._stop_by or time.monotonic() + self.stop_timeout

    def _serve(self, loop: asyncio.AbstractEventLoop | None) -> None:
        require(self._started.acquire(blocking=False), "a worker runs only once", "CLOSED")
        self._loop = loop
        try:
            while not self._stop_by:
                until = time.monotonic() + self._connect()
                while not self._stop_by and time.monotonic() < until:
                    self._next(None)
        except KeyboardInterrupt:
            self._running.clear()
            raise
        finally:
            self.stop()
            until = time.monotonic() + CLEANUP_SECONDS_MAX
            while self._running and time.monotonic() < max(until, self._stop_by):
                self._next(None)

    def _connect(self) -> float:
        """Works on one stream until it ends. Returns the pause before the next stream."""
        try:
            with self.client.connect() as node:
                stream = _Stream(node, self._events)
                try:
                    self._work(node, stream)
                finally:
                    stream.call.cancel()
                    stream.requests.put(None)
                    for job in stream.jobs.values():
                        job.cancel()
        except SeriatimError as error:
            if error.code not in RETRYABLE and error.code != "INTERNAL":
                raise
            if self._failures % 30 == 0:
                log.warning("the worker has no stream: %s", error)
            self._failures += 1
            return error.retry_after_seconds + pause_seconds(self._failures)
        return pause_seconds(0)

    def _work(self, node: Connection, stream: _Stream) -> None:
        opening = api.WorkOpen(topic=self.topic, subscription=self.subscription, answers_heartbeats=True)
        opening.worker = re.sub(r"[^A-Za-z0-9._-]", "-", f"{platform.node()[:100]}-{os.getpid()}")
        opening.concurrency, opening.messages_per_task = self.concurrency, self.messages_per_task
        opening.task_timeout_ms = round(self.task_timeout * 1000)
        stream.requests.put(api.WorkRequest(open=opening))
        while self._next(stream):
            require(not self.client._closed, "the client is closed", "CLOSED")
            if self._stop_by and not stream.stop_sent:
                stream.stop_sent = True
                stream.requests.put(api.WorkRequest(stop=True))
            if self._stop_by and time.monotonic() > self._stop_by:
                log.warning("the stop timed out, so the worker cancels %d tasks", len(stream.jobs))
                return
            if stream.silent_seconds > SILENCE_SECONDS_MAX:
                error = SeriatimError("PEER_UNREACHABLE", f"{node.endpoint} is silent", True)
                self.client._leave(node, error)
                raise error
            for job in stream.waiting[:]:
                if job.task.cancelled.is_set():
                    stream.waiting.remove(job)
                    stream.answer(job)
                elif len(self._running) < self.concurrency and job.key not in self._running:
                    self._running[job.key] = job
                    stream.waiting.remove(job)
                    start_thread(contextvars.copy_context().run, job.run, self.handler)
        # grpcio hides the content type. So only its text shows the 404 of a proxy without a route.
        if "http2 header with status" not in (stream.call.details() or ""):
            require(stream.call.code() != grpc.StatusCode.UNIMPLEMENTED, "upgrade the nodes", "UNSUPPORTED")
        if isinstance(stream.call, grpc.RpcError) and stream.call.code() != grpc.StatusCode.OK:
            raise stream.call

    def _next(self, stream: _Stream | None) -> bool:
        """Handles one event, if it comes within a tick. Returns False when `stream` has ended."""
        began = time.monotonic()
        try:
            event = self._events.get(timeout=TICK_SECONDS)
        except queue.Empty:
            return True
        finally:
            if stream:  # A longer wait means that a handler has held the GIL.
                stream.silent_seconds += min(time.monotonic() - began, TICK_SECONDS)
        if isinstance(event, Job):
            del self._running[event.key]
            require(event.result.outcome, "the handler has not run: it yields, or it needs `run_async`")
            if stream:
                stream.answer(event)
        elif event[0] is stream:
            if (response := event[1]) is None:
                return False
            self._failures, stream.silent_seconds = 0, -response.extra_wait_ms / 1000
            if not response.tasks and not response.lost_tasks:
                stream.requests.put(api.WorkRequest())
            for task in response.tasks:
                stream.jobs[task.id] = job = Job(task, self._loop, self._events.put)
                stream.waiting.append(job)
            for lost in stream.jobs.keys() & response.lost_tasks:
                stream.jobs[lost].cancel()
        return True


@contextlib.contextmanager
def _stop_on_signals(worker: Worker, wanted: bool) -> Iterator[None]:
    """The first SIGINT or SIGTERM stops the main thread's workers. The program's handlers stay."""
    with contextlib.ExitStack() as cleanup:
        if wanted and threading.current_thread() is threading.main_thread():
            _signalled.append(worker)
            cleanup.callback(lambda: None if _signalled else _on_signal())
            cleanup.callback(_signalled.remove, worker)
            for number, default in _SIGNALS.items():
                if signal.getsignal(number) == default:
                    signal.signal(number, _on_signal)
        yield


def _on_signal(*_: object) -> None:
    for number, default in _SIGNALS.items():
        if signal.getsignal(number) == _on_signal:
            signal.signal(number, default)
    for worker in _signalled:
        worker.stop()


if hasattr(os, "register_at_fork"):  # A forked child has no worker, so it gets the defaults back.
    os.register_at_fork(after_in_child=_on_signal)
