"""What `read_events` and `follow_events` give."""

from dataclasses import dataclass
from typing import Generic, TypeVar

from ._record import Record

V = TypeVar("V")


@dataclass(slots=True, kw_only=True)
class ReadEvent(Generic[V]):
    """A message, a reset, a gap, or only a position.

    The first event says where the read has begun.
    """

    position: str
    """Give it as `after` to continue. Unlike a record's position, it reveals a restore."""
    record: Record[V] | None = None
    reset: str | None = None
    """Why you must drop all that you have read of the group, or in a topic of the partition.

    The read goes on with the oldest stored message. The reasons are "deleted", "ended" and
    "replaced", for example by a restore. A later release can have more.
    """
    removed_before: int = 0
    """How many messages of the group just before this event are not stored any more."""
    partition: int = 0
