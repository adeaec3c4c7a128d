"""What a read covers, and where it begins."""

import dataclasses
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import TypedDict

from .._arguments import count_of, name_of, unreadable
from .._errors import InvalidArgumentError, require, unknown_option
from .._record import Position
from .._time import timestamp_ms_of
from .._wire import check_group
from ..v1 import broker_pb2 as api

_POSITION = re.compile(r"(p?)(\d{1,16}):(\d{1,16})(?::(\d{1,16})(?::[0-9a-f]{1,32})?)?", re.ASCII)


class ReadStart(TypedDict, total=False):
    """Where a read begins. Give at most one. Without any, it begins at the first stored message."""

    after: Position | str | int | Mapping[int, int | str] | None
    """In a group: the position of a record or an event, its text, or a sequence.

    In a topic: an offset, or the position of an event, for each partition.
    """
    since: datetime | None
    """At the first message that was stored at this time or later."""
    last: int | None
    """With a group's newest messages, at most this many. 0 means at the end, also in a topic."""


@dataclass(frozen=True)
class Read:
    """At most one of `after`, `since_ms` and `last` is set."""

    topic: str
    group: str  # Empty: all groups.
    follows: bool
    gives_events: bool
    # By partition; a group's is at 0. A text is a position, and a number is an offset.
    after: Mapping[int, Position | str | int] = field(default_factory=dict)
    since_ms: int | None = None
    last: int | None = None

    def request(self, partition: int) -> api.FetchRequest:
        """Gives the request of the first stream."""
        request = api.FetchRequest(
            topic=self.topic,
            partition=partition,
            group=self.group,
            follow_group=bool(self.group),
            whole_topic=not self.group,
            until_end=not self.follows,
            notices=True,
        )
        start, after = api.FETCH_FROM_EARLIEST, self.after.get(partition)
        if isinstance(after, str):
            request.position = after
        elif isinstance(after, Position):
            start = api.FETCH_FROM_AFTER_SEQUENCE
            request.route_epoch, request.after_sequence = after
        elif after is not None:
            start, request.offset = api.FETCH_FROM_OFFSET, after + 1
        elif self.since_ms is not None:
            start, request.time_ms = api.FETCH_FROM_TIME, self.since_ms
        elif self.last is not None:
            start = api.FETCH_FROM_LAST_MESSAGES if self.last else api.FETCH_FROM_LATEST
            request.last_messages = self.last
        setattr(request, "from", start)
        return request

    def begins_at_stored(self, partition: int) -> bool:
        """True if the start means the first message that is left, from some point on."""
        after = self.after.get(partition)
        if isinstance(after, str):
            return int(after.split(":")[1]) == 0
        if isinstance(after, Position):
            return after.sequence == 0
        return after is None and self.last != 0


def read_of(topic: str, group: str, start: ReadStart, *, follows: bool, gives_events: bool) -> Read:
    if not start.keys() <= ReadStart.__optional_keys__:
        raise unknown_option(start, ReadStart.__optional_keys__)
    require(sum(value is not None for value in start.values()) <= 1, "give only one of `after`, `since` and `last`")
    read = Read(topic, name_of(group, "group"), follows, gives_events)
    if read.group:
        check_group(group)
    after, since, last = start.get("after"), start.get("since"), start.get("last")
    if since is not None:
        return dataclasses.replace(read, since_ms=timestamp_ms_of(since, "since"))
    if last is not None:
        require(count_of(last, "last") == 0 or read.group, "`last` needs a group, unless it is 0")
        return dataclasses.replace(read, last=last)
    if after is None:
        return read
    return dataclasses.replace(read, after={0: _place_in_group(after)} if read.group else _places_in_topic(after))


def _place_in_group(after: object) -> Position | str:
    if isinstance(after, str):
        require(not _parsed(after)[0], f"{after} is not the position of a group")
        return after
    if isinstance(after, int):
        return Position(0, count_of(after, "after"))
    if isinstance(after, tuple | list) and len(after) == 2:
        return Position(count_of(after[0], "after"), count_of(after[1], "after"))
    raise unreadable("after", "a position or a sequence in a group", after)


def _places_in_topic(after: object) -> dict[int, int | str]:
    if not isinstance(after, Mapping):
        raise unreadable("after", "a dict by partition in a topic", after)
    for partition, place in after.items():
        count_of(partition, "a partition of after")
        if not isinstance(place, str):
            count_of(place, "an offset of after", -1)
        elif (parts := _parsed(place)) != (False, 0, 0):  # 0:0 is the beginning of a partition too.
            require(parts[:2] == (True, partition), f"{place} is not a position of partition {partition}")
    return dict(after)


def _parsed(position: str) -> tuple[bool, int, int]:
    """Gives whether the position is a partition's, and its first two numbers."""
    found = _POSITION.fullmatch(position)
    if not found or any(int(number) >= 2**53 for number in found.groups("0")[1:]):
        raise InvalidArgumentError("INVALID_ARGUMENT", f"a position looks like 1:17, not {position!r}")
    return bool(found[1]), int(found[2]), int(found[3])
