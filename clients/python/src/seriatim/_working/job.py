"""Runs the handler for one task of the node."""

import asyncio
import contextlib
import contextvars
import inspect
import sys
import threading
import time
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from dataclasses import dataclass
from logging import DEBUG, ERROR
from typing import Any, Protocol

from .._errors import SeriatimError
from .._log import log
from .._stored_state import Merge
from .._task import Message, Task
from .._wire import headers_of
from ..v1 import work_pb2 as api
from ..v1.message_pb2 import Effects
from .outcomes import describe_failure, is_logged, result_with
from .step_chain import StepChain
from .step_merge import StepMerges

# A task with messages ahead starts no further call after this time.
AHEAD_SECONDS_MAX = 0.1

Answer = int | api.TaskResult
"""A task's id alone means that the task is done, and has no effects."""

# The asyncio tasks that a step starts inherit it, and can outlive the step.
_step: contextvars.ContextVar["tuple[Job, Task] | None"] = contextvars.ContextVar("seriatim_step", default=None)


def is_in_step() -> bool:
    """True in the handler of a step, until it has ended."""
    step = _step.get()
    return step is not None and step[0]._task is step[1]


def _raise_if_error(result: object) -> None:
    """A handler that returns an exception has not handled its message."""
    if isinstance(result, BaseException) or (isinstance(result, type) and issubclass(result, BaseException)):
        raise result


@dataclass(eq=False, slots=True)
class Setup:
    """What all jobs of a worker share."""

    name: str
    topic: str
    handler: Callable[[Task], object]
    messages_per_task: int
    task_timeout: float
    loop: asyncio.AbstractEventLoop | None
    context: contextvars.Context  # Each call gets a copy.
    start_span: Callable[[Task], Callable[[BaseException | None], None]] | None
    runs_on_loop: bool
    merges: StepMerges
    is_batch: bool
    is_stopping: bool = False


class Job:
    """Calls the handler once, or several times if the node has sent messages ahead.

    If a call returns a future or an awaitable, the job waits for it.
    """

    # Most jobs keep these values.
    done = 0  # The messages whose calls have returned.
    is_cancelled = False
    is_message_cancelled = False  # Set it before `cancel`.
    keys: frozenset[str | int] = frozenset()  # Only in a batch: those of all its groups.
    _task: Task | None = None
    _future: asyncio.Future[None] | None = None
    _end_span: Callable[[BaseException | None], None] | None = None
    _merge_cancelled: Future[None] | None = None
    _is_interrupted = False  # The program has cancelled the handler during a stop.
    _is_ahead = False  # The task has more messages than one call gets.
    _chain: StepChain | None = None  # Those calls are steps.
    # The first call sets these.
    _began_at: float
    _token: tuple[int, ...]
    _columns: tuple[Any, ...]
    _length: int
    _call_end: int

    def __init__(self, source: api.Task, received_at: float, may_be_ahead: bool, setup: Setup, owner: "Owner"):
        self.id = source.id
        self.key = source.group or source.partition  # Messages without a group are one group.
        self.received_at = received_at
        self._source = source
        self._may_be_ahead = may_be_ahead
        self._setup = setup
        self._owner = owner
        self._claim = threading.Lock()

    def describe(self) -> str:
        """Names the job in a log line."""
        return f"group {self.key!r}"

    def claim(self) -> bool:
        """True for one caller: the one that starts the job, or the one that gives it back."""
        return self._claim.acquire(blocking=False)

    def run(self) -> None:
        """Starts the job in this thread."""
        if self.claim():
            self.resume()
        else:
            self._owner.end(self, None)

    def run_on_loop(self) -> None:
        """Starts the job in the event loop's thread."""
        if self.claim():
            self._spawn(self._call_on_loop(), self._setup.context.copy())
        else:
            self._owner.end(self, None)

    def resume(self) -> None:
        """Makes the job's next calls in this thread."""
        while True:
            context, failure = self._setup.context.copy(), None
            try:
                value = context.run(self._call)
                if value is not None and self._hands_over(value, context):
                    return
                if (task := self._task) and task._stored and (merge := context.run(self._merge_of, task)):
                    task.effects.state = context.run(self._setup.merges.run, merge, *self._merge_limits())
            except BaseException as error:
                failure = error
            if not self._end_call(failure):
                return

    def cancel(self, why: str) -> None:
        if self.is_cancelled:
            return
        self.is_cancelled = True
        if task := self._task:  # Another thread can clear the field.
            self._tell_cancelled(task)
        if self._merge_cancelled:
            self._merge_cancelled.cancel()
        if self._setup.loop:
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                self._setup.loop.call_soon_threadsafe(lambda: self._future and self._future.cancel(why))

    def _tell_cancelled(self, task: Task) -> None:
        task._message_cancelled = self.is_message_cancelled
        task.cancelled.set()

    def _call(self) -> object:
        task = self._task = self._next_task()
        if self._source.can_park:  # Only a step can.
            _step.set((self, task))
            task.effects = Effects()  # Nearly every step needs them.
        if self.is_cancelled:
            self._tell_cancelled(task)
        if self._setup.start_span:
            self._end_span = self._setup.start_span(task)
        return self._setup.handler(task)

    def _next_task(self) -> Task:
        source, start = self._source, self.done
        if start == 0:
            token = source.token
            self._token = (token.generation, token.route_epoch, token.epoch, token.counter)
            self._columns = (source.messages, source.sequences, source.offsets, source.timestamps_ms)
            self._length = len(self._columns[0])
            if self._may_be_ahead and self._length > self._setup.messages_per_task:
                self._is_ahead, self._began_at = True, time.monotonic()
                self._chain = StepChain(source) if source.can_park else None
        stored, sequences, offsets, timestamps = self._columns
        self._call_end = min(start + self._setup.messages_per_task, self._length) if self._is_ahead else self._length
        group, partition = source.group, source.partition
        origin = (self._setup.topic, group, partition, self._token[1])
        messages = []
        for at in range(start, self._call_end):
            one = stored[at]
            message = Message.__new__(Message)  # The constructor of a frozen class is slow.
            message.__dict__.update(
                value=one.value,
                sequence=sequences[at],
                key=one.key,
                headers=headers_of(one),
                offset=offsets[at],
                timestamp_ms=timestamps[at],
                _origin=origin,
            )
            messages.append(message)
        task = Task.__new__(Task)  # It makes `cancelled` and `effects` at their first use.
        task.group = group
        task.messages = messages
        task.attempt = source.attempt
        task.token = self._token
        task.partition = partition
        task.state = (self._chain or source).state
        return task

    def _hands_over(self, value: object, context: contextvars.Context) -> bool:
        """Waits for a returned future. True if the call does not end in this thread."""
        while isinstance(value, Future):
            value = value.result()
        if self._setup.loop and inspect.isawaitable(value):
            self._setup.loop.call_soon_threadsafe(lambda: self._spawn(self._settled(value), context.copy()))
            return True
        if inspect.isawaitable(value) or inspect.isgenerator(value) or inspect.isasyncgen(value):
            text = "the handler has not run: it yields, or it needs `run_async`"
            self._owner.abort(self, SeriatimError("INVALID_ARGUMENT", text))
            return True
        _raise_if_error(value)
        return False

    async def _settled(self, value: object) -> None:
        while isinstance(value, Future) or inspect.isawaitable(value):
            value = await (asyncio.wrap_future(value) if isinstance(value, Future) else value)
        _raise_if_error(value)
        if (task := self._task) and task._stored and (merge := self._merge_of(task)):
            task.effects.state = await self._setup.merges.run_async(merge, *self._merge_limits())

    @staticmethod
    def _merge_of(task: Task) -> Merge | None:
        return task._stored.merge_with(task.effects.state) if task._stored and not task._state_fault else None

    def _merge_limits(self) -> tuple[float | None, Future[None]]:
        """The end of the task's time, and a future that ends when the job is cancelled."""
        cancelled = self._merge_cancelled = Future[None]()
        if self.is_cancelled:
            cancelled.cancel()
        timeout = self._setup.task_timeout
        return (self.received_at + timeout if timeout else None), cancelled

    async def _call_on_loop(self) -> None:
        value = await self._call()  # type: ignore[misc]
        if value is not None or (self._task and self._task._stored):
            await self._settled(value)
        # Ending here saves a turn of the loop. The callback remains for all other ends.
        if self._future:  # An eager task can come here before `_spawn` knows it.
            self._future.remove_done_callback(self._end_on_loop)
            self._go_on(None)

    def _spawn(self, call: Coroutine[Any, Any, None], context: contextvars.Context) -> None:
        assert self._setup.loop
        future = self._setup.loop.create_task(call, context=context)
        future.add_done_callback(self._end_on_loop, context=context)
        self._future = future
        if self.is_cancelled:
            future.cancel()

    def _end_on_loop(self, future: asyncio.Future[None]) -> None:
        if not future.cancelled():
            if isinstance(future.exception(), SystemExit) and self._has_several():
                self._owner.crash()  # A failure would only split the task, and this worker ends.
            self._go_on(future.exception())
            return
        # A program that ends cancels all its tasks. With `sys.exit`, the handler may be the cause.
        self._is_interrupted = self._setup.is_stopping and not isinstance(sys.exception(), SystemExit)
        self._go_on(asyncio.CancelledError())

    def _has_several(self) -> bool:
        return self._call_end - self.done != 1

    def _go_on(self, error: BaseException | None) -> None:
        self._future = None
        if not self._end_call(error):
            return
        if self._setup.runs_on_loop:
            self._spawn(self._call_on_loop(), self._setup.context.copy())
        else:
            self._owner.resume(self)

    def _end_call(self, error: BaseException | None) -> bool:
        """Returns True if another call follows. Otherwise it ends the job."""
        task, self._task = self._task, None
        answer: Answer = self.id
        if error is None and task and task._state_fault:
            error = ValueError(task._state_fault)
        if self._end_span:  # First, because the tracer adds headers to the effects.
            self._finish_span(error)
        if error is None and task and "effects" in task.__dict__:
            try:
                answer = self._with_effects(task)
            except Exception as invalid:
                error = invalid
        if self._is_interrupted:
            answer = api.TaskResult(task=self.id, outcome=api.TASK_OUTCOME_NOT_STARTED, done_messages=self.done)
        elif error is not None:
            answer = self._failed(task, error)
        elif self._call_end < self._length:
            self.done = self._call_end
            is_late = time.monotonic() > self._began_at + AHEAD_SECONDS_MAX
            if self._pass_on(answer) and not (is_late or self.is_cancelled or self._setup.is_stopping):
                return True
            answer = api.TaskResult(task=self.id, outcome=api.TASK_OUTCOME_NOT_STARTED, done_messages=self.done)
        self._owner.end(self, answer)
        return False

    def _pass_on(self, answer: Answer) -> bool:
        """Sends the result of a call if that is a step. True if the next call may start."""
        if self._chain is None:
            return True
        may_follow = isinstance(answer, int) or self._chain.follow(answer.effects)
        self._owner.answer_step(self, answer)
        return may_follow

    def _with_effects(self, task: Task) -> Answer:
        if not task.effects.ByteSize():
            return self.id
        if self._is_ahead and self._chain is None:  # The node would not see them.
            raise SeriatimError("INVALID_ARGUMENT", "effects need a subscription with steps")
        return result_with(self.id, task.effects, self._source.can_park)

    def _failed(self, task: Task | None, error: BaseException) -> api.TaskResult:
        result = api.TaskResult(task=self.id, done_messages=self.done)
        describe_failure(result, error, self._source.can_park)
        if task:
            with contextlib.suppress(Exception):  # The application's values must not lose the result.
                result.done_messages += max(0, min(task.done_messages, self._call_end - self.done - 1))
        is_repeat = result.outcome == api.TASK_OUTCOME_FAILED and not is_logged(self._source.attempt)
        is_expected = self.is_cancelled or result.postpone_ms or is_repeat
        what = self._describe_failed(result.done_messages)
        log.log(DEBUG if is_expected else ERROR, "%s failed at %s", self._setup.name, what, exc_info=error)
        return result

    def _describe_failed(self, at: int) -> str:
        source = self._source
        sequence = next(iter(source.sequences[at:]), 0)
        return f"message {sequence} of group {source.group!r}, attempt {source.attempt}"

    def _finish_span(self, error: BaseException | None) -> None:
        end, self._end_span = self._end_span, None
        try:
            if end:
                end(error)
        except Exception:
            log.exception("the tracer failed")


class Owner(Protocol):
    """What a job needs of its dispatcher."""

    def end(self, job: Job, answer: Answer | None) -> None: ...

    def answer_step(self, job: Job, answer: Answer) -> None: ...

    def abort(self, job: Job, error: BaseException) -> None: ...

    def crash(self) -> None: ...

    def resume(self, job: Job) -> None: ...
