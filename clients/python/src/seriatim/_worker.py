import asyncio
import contextlib
import contextvars
import inspect
import itertools
import os
import platform
import queue
import re
import signal
import threading
import time
import uuid
from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field
from logging import DEBUG, ERROR

import grpc

from ._client import Client, Connection, pause_seconds, start_thread
from ._errors import RETRYABLE, Postpone, Reject, SeriatimError, is_refusal, log, require
from ._silence import HEARTBEAT_LATE_SECONDS
from .v1 import message_pb2, work_pb2 as api
from .v1.work_pb2_grpc import WorkersStub

SILENCE_SECONDS_MAX, TICK_SECONDS = 5, 0.1
CLEANUP_SECONDS_MAX = 2  # For cancelled handlers, after the time limit of a stop.
_SIGNALS: dict[int, "signal._HANDLER"] = {signal.SIGINT: signal.default_int_handler, signal.SIGTERM: signal.SIG_DFL}
_signalled: list["Worker"] = []


@dataclass(frozen=True)
class Message:
    value: bytes
    sequence: int  # The position in the group, from 1.
    key: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)
    offset: int = 0
    timestamp_ms: int = 0  # The broker's time, since 1970-01-01 UTC.


@dataclass(eq=False)
class Task:
    """The next messages of one group, in order."""

    group: str
    messages: list[Message]
    attempt: int = 1
    token: tuple[int, ...] = ()  # The fencing token. A newer lease compares as higher.
    partition: int = 0
    cancelled: threading.Event = field(default_factory=threading.Event)  # The group might be lost.
    done_messages: int = 0  # If the handler raises, so many messages at the start count as done.
    state: bytes = b""  # With steps: the group's state before this task. Empty: none.
    effects: message_pb2.Effects = field(default_factory=message_pb2.Effects)  # With steps: fill it.


class Job:
    """One call of the handler. If that returns a future or an awaitable, the job waits for it."""

    def __init__(self, task: api.Task, loop: asyncio.AbstractEventLoop | None, on_end: Callable[["Job"], None]):
        messages = []
        for one, sequence, *place in zip(task.messages, task.sequences, task.offsets, task.timestamps_ms, strict=True):
            headers = {pair.name: pair.value.decode(errors="surrogateescape") for pair in one.headers}
            messages.append(Message(one.value, sequence, one.key, headers, *place))
        token = (task.token.generation, task.token.route_epoch, task.token.epoch, task.token.counter)
        self.task = Task(task.group, messages, task.attempt, token, task.partition, state=task.state)
        self.key = task.group or task.partition  # Messages without a group are one group.
        self.result = api.TaskResult(task=task.id)  # It has no outcome until the handler has run.
        self._length, self._loop, self._on_end = len(messages), loop, on_end
        self._future: asyncio.Future[None] | None = None

    def run(self, handler: Callable[[Task], object]) -> None:
        try:
            value = handler(self.task)
            while isinstance(value, Future):
                value = value.result()
            if self._loop and inspect.isawaitable(value):
                self._loop.call_soon_threadsafe(self._await, value)
            elif inspect.isawaitable(value) or inspect.isgenerator(value) or inspect.isasyncgen(value):
                self._on_end(self)
            else:
                self._add_effects(self.task.effects)
                self._end(None)
        except BaseException as error:
            self._end(error)

    def cancel(self) -> None:
        if not self.task.cancelled.is_set():
            self.task.cancelled.set()
            if self._loop and not self._loop.is_closed():
                self._loop.call_soon_threadsafe(lambda: self._future and self._future.cancel())

    def _await(self, value: Awaitable[object]) -> None:
        future = self._future = asyncio.ensure_future(self._finish(value))
        future.add_done_callback(lambda f: self._end(asyncio.CancelledError() if f.cancelled() else f.exception()))
        if self.task.cancelled.is_set():
            future.cancel()

    async def _finish(self, value: object) -> None:
        while isinstance(value, Future) or inspect.isawaitable(value):
            value = await (asyncio.wrap_future(value) if isinstance(value, Future) else value)
        self._add_effects(self.task.effects)

    def _add_effects(self, effects: message_pb2.Effects) -> None:
        """Refuses what would end the stream. The node checks the rest."""
        fits = effects.ByteSize() <= 4 << 20 and len(effects.emits) + len(effects.timers) <= 1024
        require(fits, "the effects exceed 2 MiB, or 1,024 emits and timers")
        require(all(max(one.after_ms, one.at_ms) < 2**53 for one in effects.timers), "a timer's time is out of range")
        self.result.effects.CopyFrom(effects)

    def _end(self, error: BaseException | None) -> None:
        result, task = self.result, self.task
        result.outcome = api.TASK_OUTCOME_DONE
        if error is not None:
            result.outcome = api.TASK_OUTCOME_REJECTED if isinstance(error, Reject) else api.TASK_OUTCOME_FAILED
            with contextlib.suppress(Exception):  # The application's values must not lose the result.
                result.reason = repr(error)[:1024].encode(errors="replace").decode()
                result.done_messages = max(0, min(task.done_messages, self._length - 1))
                if isinstance(error, Postpone):
                    result.postpone_ms = max(1, round(min(error.seconds, 86_400) * 1000))
                    result.outcome = api.TASK_OUTCOME_POSTPONED
            expected = task.cancelled.is_set() or result.postpone_ms
            log.log(DEBUG if expected else ERROR, "group %r failed", task.group, exc_info=error)
        self._on_end(self)


class _Stream:
    def __init__(self, node: Connection, name: str, events: "queue.SimpleQueue[_Event]"):
        self.endpoint = node.endpoint
        self.requests: queue.SimpleQueue[api.WorkRequest | None] = queue.SimpleQueue()
        self.jobs: dict[int, Job] = {}  # The tasks that have no result.
        self.silent_seconds, self.stop_sent, self._events = 0.0, False, events
        # With the name, the nodes end this worker's earlier streams, and free their groups.
        metadata = (*node.metadata, ("seriatim-worker-stream", name))
        self.call = WorkersStub(node.channel).Work(iter(self.requests.get, None), metadata=metadata)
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
        self._id, self._stream_numbers = uuid.uuid4(), itertools.count(1)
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
            with self.client.connect() as node, self.client._place_worker(node) as place:
                stream = _Stream(place, f"{self._id}/{next(self._stream_numbers)}", self._events)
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
            is_silent = stream.silent_seconds > HEARTBEAT_LATE_SECONDS and self.client._silence.is_silent(node.endpoint)
            if is_silent or stream.silent_seconds > SILENCE_SECONDS_MAX:
                error = SeriatimError("PEER_UNREACHABLE", f"{node.endpoint} is silent", True)
                self.client._leave(node, error)
                raise error
            # A job waits while older handlers have its slot or its group.
            for job in [one for one in stream.jobs.values() if self._running.get(one.key) is not one]:
                if job.task.cancelled.is_set():
                    stream.answer(job)
                elif len(self._running) < self.concurrency and job.key not in self._running:
                    self._running[job.key] = job
                    start_thread(contextvars.copy_context().run, job.run, self.handler)
        if is_refusal(stream.call):
            self.client._silence.heard(node.endpoint)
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
            self.client._silence.heard(stream.endpoint)
            if not response.tasks and not response.lost_tasks:
                stream.requests.put(api.WorkRequest())
            for task in response.tasks:
                stream.jobs[task.id] = Job(task, self._loop, self._events.put)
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
