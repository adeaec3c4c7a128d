"""What the handler of `Subscription.run_batch` gets."""

import asyncio
import inspect
import threading
from collections.abc import Callable, Coroutine
from dataclasses import dataclass
from typing import Any, TypeVar

from ._codecs import Codec
from ._errors import Reject
from ._message_id import timer_parts
from ._record import Record
from ._task import Task
from ._wire import headers_of
from ._worker import is_coroutine_function

V = TypeVar("V")


@dataclass(slots=True)
class BatchRecord(Record[V]):
    """A message of a batch."""

    attempt: int = 1
    """1 for the first delivery, and higher after failures."""
    token: tuple[int, ...] = ()
    """The fencing token of its group. A newer lease compares as higher."""


class Batch(list[BatchRecord[V]]):
    """A list of messages of any groups. Those of each group are in order."""

    cancelled: threading.Event
    """It is set when another worker might have one of the groups, or after `task_timeout`.

    The worker then also cancels an `async def` handler. The handler's end settles nothing.
    """


def batch_handler(handler: Callable[[Batch[V]], object], topic: str, codec: Codec[V]) -> Callable[[Task], object]:
    """Gives the function that a `Worker` calls."""

    def handle(task: Task) -> Any:
        result = handler(_batch_of(task, topic, codec))
        return _unless_cancelled(result) if inspect.iscoroutine(result) else result

    async def handle_async(task: Task) -> object:
        return await handle(task)

    return handle_async if is_coroutine_function(handler) else handle


def _batch_of(task: Task, topic: str, codec: Codec[V]) -> Batch[V]:
    batch: Batch[V] = Batch()
    batch.cancelled = task.cancelled
    for part in task._parts:
        group, partition, attempt, lease = part.group, part.partition, part.attempt, part.token
        token = (lease.generation, lease.route_epoch, lease.epoch, lease.counter)
        sequences, offsets, timestamps = part.sequences, part.offsets, part.timestamps_ms
        for at, one in enumerate(part.messages):
            data, headers = one.value, headers_of(one)
            try:
                value = codec.decode(data)
            except ValueError as error:
                raise Reject(f"message {sequences[at]} of group {group!r} can't be decoded: {error}") from error
            place = (partition, offsets[at], token[1], timestamps[at])
            record = BatchRecord(value, group, sequences[at], one.key, headers, *place, 0, attempt, token)
            record._topic = topic
            record._timer_parts = timer_parts(headers, data) if headers else ()
            batch.append(record)
    return batch


async def _unless_cancelled(call: Coroutine[Any, Any, object]) -> object:
    """A loop that ends cancels all its tasks. A handler that catches this has not finished.

    The handler gets a task of its own, because its timeouts and task groups cancel that task too.
    """
    result = await asyncio.create_task(_returning_exit(call))
    if (own := asyncio.current_task()) and own.cancelling():
        raise asyncio.CancelledError
    return result


async def _returning_exit(call: Coroutine[Any, Any, object]) -> object:
    """An exit would end the loop at once. So the job must raise it, in its own task."""
    try:
        return await call
    except SystemExit as error:
        return error
