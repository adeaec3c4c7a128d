"""A stored message with its decoded value."""

from dataclasses import dataclass, field
from datetime import datetime
from typing import Generic, NamedTuple, Self, TypeVar

from ._errors import InvalidArgumentError
from ._message_id import LazyId, Parts, message_id_of
from ._time import datetime_of
from ._timers import FiredTimer, fired_timer_of

V = TypeVar("V")


class Position(NamedTuple):
    """A place in a group. A group that has ended begins at sequence 1 again, in a higher epoch."""

    route_epoch: int
    sequence: int

    def __str__(self) -> str:
        return f"{self.route_epoch}:{self.sequence}"

    @classmethod
    def parse(cls, text: str) -> Self:
        """Reads what `str` gives, for example from the header Last-Event-ID."""
        parts = text.split(":")
        if len(parts) != 2 or not all(part.isdecimal() and len(part) < 16 for part in parts):
            raise InvalidArgumentError("INVALID_ARGUMENT", f"a position looks like 1:17, not {text!r}")
        return cls(int(parts[0]), int(parts[1]))


class _IdParts(LazyId):
    """What only the id needs. As fields, these would show in `asdict` and `astuple`."""

    __slots__ = ("_timer_parts", "_topic", "message_id")
    _topic: str
    _timer_parts: Parts


@dataclass(slots=True)
class Record(_IdParts, Generic[V]):
    """A message that a handler or a reader gets."""

    value: V
    group: str
    sequence: int
    """The position in the group, from 1."""
    key: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)
    partition: int = 0
    offset: int = 0
    route_epoch: int = 0
    timestamp_ms: int = 0
    """The broker's time, since 1970-01-01 UTC."""
    removed_before: int = 0
    """In the first record of a group's read: how many earlier messages the read has passed over."""

    def _computed_id(self) -> str:
        origin = (self._topic, self.group, self.partition, self.route_epoch)
        return message_id_of(origin, self.sequence, self.offset, self.timestamp_ms, self._timer_parts)

    @property
    def timestamp(self) -> datetime:
        """When the broker has stored the message. Count deadlines from it."""
        return datetime_of(self.timestamp_ms)

    @property
    def timer(self) -> FiredTimer | None:
        """The timer that has sent the message, if one has."""
        return fired_timer_of(self.headers)

    @property
    def position(self) -> Position:
        """Give it as `after` to continue a read behind this message."""
        return Position(self.route_epoch, self.sequence)
