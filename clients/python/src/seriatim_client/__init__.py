"""The deprecated API of the single-file client, on top of the package `seriatim`."""

import math
import weakref
from collections import namedtuple
from collections.abc import Callable, Sequence
from typing import Any

import seriatim
from seriatim import Reject as Reject, SeriatimError as SeriatimError
from seriatim._client import start_thread

Message = namedtuple("Message", "group sequence value attempt partition offset lost headers")
Handler = Callable[[Message], object]


class Producer:
    def __init__(self, endpoints: Sequence[str], **auth: Any):
        client = seriatim.Client(endpoints, allow_plaintext_token=True, **auth)
        self._producer = seriatim.Producer(client)
        # This API has no `close`. The collector might run in a thread that `close` waits for.
        weakref.finalize(self, start_thread, client.close).atexit = False

    def send(self, topic: str, group: str, value: bytes, expected_sequence: int | None = None, **more: Any) -> int:
        self._producer.resume_group(topic, group)
        try:
            return self._producer.send(topic, group, value, expected_sequence=expected_sequence, **more)[0].sequence
        except SeriatimError as error:
            if error.code == "DEADLINE":  # This API gives the code of the last attempt.
                error.code, _, error.text = error.text.partition(": ")
            raise


class Worker(seriatim.Worker):
    def __init__(
        self,
        endpoints: Sequence[str],
        topic: str,
        subscription: str,
        handler: Handler,
        concurrency: int = 4,
        **auth: Any,
    ):
        def handle(task: seriatim.Task) -> object:
            [one] = task.messages
            place = (task.attempt, task.partition, one.offset)
            return handler(Message(task.group, one.sequence, one.value, *place, task.cancelled, one.headers))

        client = seriatim.Client(endpoints, allow_plaintext_token=True, **auth)
        super().__init__(client, topic, subscription, handle, concurrency=concurrency, stop_timeout=math.inf)

    def run(self, *, signals: bool = False) -> None:
        self.client._retry(lambda connection, timeout: None)  # Fails if no node answers for 30 s.
        super().run(signals=signals)
