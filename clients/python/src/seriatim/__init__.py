"""A client for Seriatim, a message broker with strict order per group. Begin with `Client`."""

from ._client import Client
from ._errors import Postpone, Reject, SeriatimError
from ._groups import Receipt
from ._producer import Producer
from ._worker import Message, Task, Worker

__all__ = ["Client", "Message", "Postpone", "Producer", "Receipt", "Reject", "SeriatimError", "Task", "Worker"]
