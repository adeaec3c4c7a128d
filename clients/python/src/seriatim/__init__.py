"""A client for Seriatim, a message broker with strict order per group.

Begin with `Client` or `AsyncClient`, and their method `topic`.
"""

from ._async_client import AsyncClient
from ._async_subscription import AsyncSubscription
from ._async_topic import AsyncTopic
from ._batch import Batch, BatchRecord
from ._client import Client
from ._codecs import Codec, JsonCodec, PydanticCodec
from ._declaration import Declaration, Difference
from ._error_codes import ErrorCode
from ._errors import CallError, InvalidArgumentError, Postpone, Reject, SendsLostError, SeriatimError
from ._producer import Producer
from ._read_event import ReadEvent
from ._reader import AsyncReader, Reader
from ._receipt import GroupPosition, Receipt
from ._record import Position, Record
from ._step import Delivery, Step
from ._subscription import Subscription
from ._task import Message, Task
from ._time import FOREVER
from ._timers import CancelTimer, FiredTimer, Timer
from ._topic import Topic
from ._worker import Worker
from ._worker_status import WorkerState, WorkerStatus

__all__ = [
    "FOREVER",
    "AsyncClient",
    "AsyncReader",
    "AsyncSubscription",
    "AsyncTopic",
    "Batch",
    "BatchRecord",
    "CallError",
    "CancelTimer",
    "Client",
    "Codec",
    "Declaration",
    "Delivery",
    "Difference",
    "ErrorCode",
    "FiredTimer",
    "GroupPosition",
    "InvalidArgumentError",
    "JsonCodec",
    "Message",
    "Position",
    "Postpone",
    "Producer",
    "PydanticCodec",
    "ReadEvent",
    "Reader",
    "Receipt",
    "Record",
    "Reject",
    "SendsLostError",
    "SeriatimError",
    "Step",
    "Subscription",
    "Task",
    "Timer",
    "Topic",
    "Worker",
    "WorkerState",
    "WorkerStatus",
]
