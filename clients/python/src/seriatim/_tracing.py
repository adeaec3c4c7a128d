"""What the package tells a tracer. `seriatim.opentelemetry` has the implementation."""

import contextlib
from collections.abc import Callable, Mapping
from typing import Literal, Protocol

from ._receipt import Receipt
from ._task import Task


class Tracing(Protocol):
    """Makes spans for a client. Give `seriatim.opentelemetry.OpenTelemetry()` as `tracing`."""

    def start_send(
        self, topic: str, group: str, count: int, headers: Mapping[str, str]
    ) -> tuple[Mapping[str, str], Callable[[list[Receipt] | BaseException], None]]:
        """Gives the headers for the messages, and the function that takes the result."""

    def start_process(self, topic: str, subscription: str, task: Task) -> Callable[[BaseException | None], None]:
        """Runs in the handler's own context. Gives the function that takes the handler's end."""

    def calling(
        self, name: Literal["call", "reply"], topic: str, subscription: str
    ) -> contextlib.AbstractContextManager[object]:
        """Surrounds a call, or a wait for a reply."""
