"""Reads with notices, and continues at the last position when a stream breaks."""

import dataclasses
import functools
import re
from collections.abc import Mapping
from typing import Any

from .._errors import InvalidArgumentError, SeriatimError, log, require
from .._read_event import ReadEvent
from .._record import Position, Record
from ..v1 import broker_pb2 as api
from .feed import Feed
from .fetch import Fetch, Read, first_request, records_of

# Only one endpoint might be of another cluster, so the others get this time to answer.
OTHER_CLUSTER_SECONDS = 5
_POSITION = re.compile(r"(p?)(\d{1,16}):(\d{1,16})(?::(\d{1,16})(?::[0-9a-f]{1,32})?)?")


class EventFetch(Fetch):
    """A node of an earlier release refuses notices. It gets the request of a plain `Fetch`."""

    def __init__(self, feed: Feed[Any], read: Read, partition: int = 0):
        super().__init__(feed, read, partition)
        self._partition = partition
        self._request = _plain_request(read, partition)
        self._position = read.positions.get(partition, "")
        # A plain read takes any digits. A node refuses them, and would then pass for an old one.
        require(self._position.isascii(), f"a position looks like 1:17, not {self._position!r}")
        self._asks_notices = True
        self._is_at_older_node = False  # From a refusal of notices until the next break.

    def _next_request(self) -> api.FetchRequest:
        if not self._asks_notices:
            return self._request
        request = first_request(self._read, self._partition)
        request.notices, request.position = True, self._position
        return request

    def _changes_request(self) -> bool:
        if self._asks_notices or self._is_at_older_node:
            return False
        # This node was not asked for notices, because the read had no position.
        self._asks_notices = bool(self._position)
        return self._asks_notices

    def _may_retry(self, error: SeriatimError, seconds: float, was_open: bool) -> bool:
        if error.code in ("NEW_CLUSTER", "WRONG_CLUSTER") and seconds >= OTHER_CLUSTER_SECONDS:
            return False
        if error.code != "INVALID_REQUEST":
            # The next node might know notices, but takes no offset with them.
            self._asks_notices = bool(self._position) or not self._has_begun
            self._is_at_older_node = False
        elif self._asks_notices:
            self._asks_notices, self._is_at_older_node = False, True
            return True
        return super()._may_retry(error, seconds, was_open)

    def _begin_again(self) -> None:
        super()._begin_again()
        self._position = ""

    def _items(self, response: api.FetchResponse) -> list[ReadEvent[Any]]:
        if self._is_at_older_node:
            _warn_once()
        if response.position:
            self._continue_at(response.position)
            notice: ReadEvent[Any] = ReadEvent(
                position=response.position,
                reset=response.reset_reason or None,
                removed_before=response.removed_messages,
                partition=response.partition,
            )
            return [notice]
        if self._asks_notices:
            records = records_of(response)
            self._last_sequence = records[-1].sequence
            self._continue_at(self._event_of(records[-1], response.history).position)
            records = self._without_early(records)
        elif records := super()._items(response):
            self._position = self._event_of(records[-1], response.history).position
        return [self._event_of(record, response.history) for record in records]

    def _continue_at(self, position: str) -> None:
        """Also keeps the plain request up to date."""
        read = Read(self._read.topic, self._read.group, self._read.follows)
        read = after_positions(read, {self._partition: position})
        self._request = _plain_request(read, self._partition)
        self._position, self._has_begun, self._removed = position, True, 0
        if read.after:
            self._last_sequence = read.after.sequence

    def _event_of(self, record: Record[Any], history: str) -> ReadEvent[Any]:
        place = record.position if self._read.group else f"p{record.partition}:{record.offset + 1}"
        position = f"{place}:{record.timestamp_ms}:{history}".removesuffix(":")
        return ReadEvent(
            position=position, record=record, removed_before=record.removed_before, partition=record.partition
        )


@functools.cache
def _warn_once() -> None:
    log.warning("a node gives no resets, so reads miss deletions; upgrade it")


def _plain_request(read: Read, partition: int) -> api.FetchRequest:
    """0:0 is the beginning, which even a node without `after` can find."""
    if read.after == Position(0, 0):
        read = dataclasses.replace(read, after=None)
    return first_request(read, partition)


def after_positions(read: Read, positions: Mapping[int, str]) -> Read:
    """Gives the read that begins after these positions, also for a request without notices."""
    after, offsets = None, dict(read.after_offsets or {})
    for partition, text in positions.items():
        found = _POSITION.fullmatch(text)
        if not found or any(int(number) >= 2**53 for number in found.groups("0")[1:]):
            raise InvalidArgumentError("INVALID_ARGUMENT", f"a position looks like 1:17, not {text!r}")
        is_of_partition, first, passed = bool(found[1]), int(found[2]), int(found[3])
        if read.group:
            require(not is_of_partition, f"{text} is not the position of a group")
            after = Position(first, passed)
        elif is_of_partition or first or passed:  # 0:0 is the beginning of a partition too.
            require(is_of_partition and first == partition, f"{text} is not a position of partition {partition}")
            offsets[partition] = passed - 1
    return dataclasses.replace(read, after=after, after_offsets=offsets, positions=positions)
