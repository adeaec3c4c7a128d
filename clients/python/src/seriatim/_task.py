import asyncio
import contextlib
import inspect
import threading
from collections.abc import Awaitable, Callable
from concurrent.futures import Future
from dataclasses import dataclass, field
from logging import DEBUG, ERROR

from ._errors import Reject, log
from .v1 import work_pb2 as api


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


class Job:
    """One call of the handler. If that returns a future or an awaitable, the job waits for it."""

    def __init__(self, task: api.Task, loop: asyncio.AbstractEventLoop | None, on_end: Callable[["Job"], None]):
        messages = []
        for one, sequence, *place in zip(task.messages, task.sequences, task.offsets, task.timestamps_ms, strict=True):
            headers = {pair.name: pair.value.decode(errors="surrogateescape") for pair in one.headers}
            messages.append(Message(one.value, sequence, one.key, headers, *place))
        token = (task.token.generation, task.token.route_epoch, task.token.epoch, task.token.counter)
        self.task = Task(task.group, messages, task.attempt, token, task.partition)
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
                self._end(None)
        except BaseException as error:
            self._end(error)

    def cancel(self) -> None:
        if not self.task.cancelled.is_set():
            self.task.cancelled.set()
            if self._loop and not self._loop.is_closed():
                self._loop.call_soon_threadsafe(lambda: self._future and self._future.cancel())

    def _await(self, value: Awaitable[object]) -> None:
        future = self._future = asyncio.ensure_future(_finish(value))
        future.add_done_callback(lambda f: self._end(asyncio.CancelledError() if f.cancelled() else f.exception()))
        if self.task.cancelled.is_set():
            future.cancel()

    def _end(self, error: BaseException | None) -> None:
        result, task = self.result, self.task
        result.outcome = api.TASK_OUTCOME_DONE if error is None else api.TASK_OUTCOME_FAILED
        if error is not None:
            log.log(DEBUG if task.cancelled.is_set() else ERROR, "group %r failed", task.group, exc_info=error)
            if isinstance(error, Reject):
                result.outcome = api.TASK_OUTCOME_REJECTED
            with contextlib.suppress(Exception):  # The application's values must not lose the result.
                result.reason = repr(error)[:1024].encode(errors="replace").decode()
                result.done_messages = max(0, min(task.done_messages, self._length - 1))
        self._on_end(self)


async def _finish(value: object) -> None:
    while isinstance(value, Future) or inspect.isawaitable(value):
        value = await (asyncio.wrap_future(value) if isinstance(value, Future) else value)
