"""What the handler of a `Worker` gets."""

import threading
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import TYPE_CHECKING

from ._message_id import LazyId, Origin, message_id_of, timer_parts
from ._stored_state import StoredState
from ._time import datetime_of
from ._timers import FiredTimer, fired_timer_of
from .v1 import message_pb2, work_pb2

# Few handlers use these fields, and making them takes longer than the rest of a task.
_MADE_AT_FIRST_USE = {"cancelled": threading.Event, "effects": message_pb2.Effects}


class _HasOrigin(LazyId):
    """What only the id needs. As a field, it would show in `asdict` and `astuple`."""

    _origin: Origin


@dataclass(frozen=True)
class Message(_HasOrigin):
    """A message of a task, as bytes. Read `message_id` before you change the headers of a timer."""

    value: bytes
    sequence: int
    """The position in the group, from 1."""
    key: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)
    offset: int = 0
    timestamp_ms: int = 0
    """The broker's time, since 1970-01-01 UTC."""

    def _computed_id(self) -> str:
        timer = timer_parts(self.headers, self.value)
        return message_id_of(self._origin, self.sequence, self.offset, self.timestamp_ms, timer)

    @property
    def timestamp(self) -> datetime:
        """When the broker has stored the message."""
        return datetime_of(self.timestamp_ms)

    @property
    def timer(self) -> FiredTimer | None:
        """The timer that has sent the message, if one has."""
        return fired_timer_of(self.headers)


@dataclass(eq=False)
class Task:
    """The next messages of one group, in order."""

    group: str
    messages: list[Message]
    attempt: int = 1
    token: tuple[int, ...] = ()
    """The fencing token. A newer lease compares as higher."""
    partition: int = 0
    cancelled: threading.Event = field(default_factory=threading.Event)
    """It is set when another worker might have the group, or the message is cancelled."""
    done_messages: int = 0
    """If the handler raises, so many messages at the start count as done."""
    state: bytes = b""
    """With steps: the group's state before this task. Empty: none."""
    effects: message_pb2.Effects = field(default_factory=message_pb2.Effects)
    """With steps: what the broker commits together with the acknowledgement."""

    # Why the step's latest state can't be stored. An annotation would make it a public field.
    _state_fault = ""
    _message_cancelled = False
    if TYPE_CHECKING:
        _stored: StoredState | None = field(default=None, init=False)
        _parts: Sequence[work_pb2.Task] = field(default=(), init=False)
    else:
        _stored = None  # What the step's new state must be merged with.
        _parts = ()  # In a batch: one for each group.

    @property
    def message_cancelled(self) -> bool:
        """True if `Subscription.cancel` is why `cancelled` is set."""
        return self._message_cancelled

    @property
    def route_epoch(self) -> int:
        """It rises when the group moves or begins again."""
        return self.token[1] if len(self.token) > 1 else 0

    if not TYPE_CHECKING:

        def __getattr__(self, name):
            if name not in _MADE_AT_FIRST_USE:
                raise AttributeError(f"'Task' object has no attribute {name!r}", name=name, obj=self)
            return vars(self).setdefault(name, _MADE_AT_FIRST_USE[name]())
