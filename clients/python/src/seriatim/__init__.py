"""A client for Seriatim, a message broker with strict order per group. Begin with `Client`."""

from ._client import Client
from ._errors import Reject, SeriatimError
from ._producer import Producer
from ._send import Receipt
from ._task import Message, Task
from ._worker import Worker

__all__ = ["Client", "Message", "Producer", "Receipt", "Reject", "SeriatimError", "Task", "Worker"]
