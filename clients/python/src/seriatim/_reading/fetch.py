"""Reads a group or a partition, and continues after the last message when a stream breaks."""

import itertools
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from .._awaiting import CALL_SECONDS
from .._errors import SeriatimError
from .._record import Position, Record
from .._time import pause_seconds
from .._wire import headers_of
from ..v1 import broker_pb2 as api
from .feed import Feed

# A new leader knows the end of its log only after its first commit.
BEHIND_SECONDS = 5
PARTITIONS_CHECK_SECONDS = 5

Batch = list[Record[Any]]


@dataclass(frozen=True)
class Read:
    """What to read. At most one of `after`, `after_offsets`, `since_ms` and `last` is set."""

    topic: str
    group: str  # Empty: all groups.
    follows: bool
    after: Position | None = None
    after_offsets: Mapping[int, int] | None = None
    since_ms: int | None = None
    last: int | None = None
    # The texts behind `after` and `after_offsets`, by partition. A group's is at 0.
    positions: Mapping[int, str] = field(default_factory=dict)


def topic_source(feed: Feed[Any], read: Read, fetch: type["Fetch"]) -> Iterator[list[Any]]:
    """Adds a source for each partition, also for those that the topic gets later."""
    link, known, request = feed.link, 0, api.DescribeTopicRequest(name=read.topic)
    while True:
        try:
            found = link.retry(lambda node, seconds: link.ask(node, node.broker.DescribeTopic, request, seconds))
        except SeriatimError as error:
            if not (known and error.retryable):
                raise
        else:
            # All messages of an added partition are new.
            its_read = Read(read.topic, "", read.follows, since_ms=read.since_ms) if known else read
            for partition in range(known, found.topic.partitions):
                feed.add(fetch(feed, its_read, partition).batches())
            known = max(known, found.topic.partitions)  # A node that lags can report fewer.
        yield []
        if not read.follows or feed.closed.wait(PARTITIONS_CHECK_SECONDS):
            return


class Fetch:
    def __init__(self, feed: Feed[Any], read: Read, partition: int = 0):
        self._feed = feed
        self._read = read
        self._request = first_request(read, partition)
        self._since_ms = read.since_ms  # None from the first message on that is not too early.
        self._has_begun = False
        self._last_sequence: int | None = None
        self._removed = 0

    def batches(self) -> Iterator[list[Any]]:
        failures, failing_since = 0, 0.0
        while not self._feed.closed.is_set():
            is_open = False
            try:
                for response in self._feed.responses(lambda node: node.broker.Fetch, self._next_request()):
                    failures, is_open = 0, True
                    yield self._items(response)
                    if self._changes_request():
                        break
                else:
                    if not self._read.follows:
                        return
            except SeriatimError as error:
                error.unknown = False
                failing_since = failing_since if failures else time.monotonic()
                if not self._may_retry(error, time.monotonic() - failing_since, is_open):
                    raise
                self._feed.closed.wait(error.retry_after_seconds)
            self._feed.closed.wait(pause_seconds(failures))
            failures += 1

    def _next_request(self) -> api.FetchRequest:
        return self._request

    def _changes_request(self) -> bool:
        """True if a new stream must replace the open one."""
        return False

    def _may_retry(self, error: SeriatimError, seconds: float, was_open: bool) -> bool:
        read, start = self._read, getattr(self._request, "from")
        if error.code == "INVALID_REQUEST" and start >= api.FETCH_FROM_TIME:
            limits = self._feed.link.limits
            if start == api.FETCH_FROM_TIME:  # A node of an earlier release. The reader filters.
                self._request = first_request(Read(read.topic, read.group, read.follows), self._request.partition)
                return True
            if limits and limits.feature_level < 9:
                raise SeriatimError("UNSUPPORTED", "the node knows neither `after` nor `last`; upgrade it") from error
        if error.code == "OFFSET_OUT_OF_RANGE" and self._has_begun:
            if self._last_sequence is None and read.last is None and not (read.after or read.after_offsets):
                self._begin_again()  # Retention has moved the start.
            return seconds < BEHIND_SECONDS
        if error.code == "UNAUTHENTICATED" and was_open:
            return self._feed.link.credentials.has_supplier
        return error.retryable and (seconds < CALL_SECONDS or (read.follows and self._has_begun))

    def _begin_again(self) -> None:
        self._request = first_request(self._read, self._request.partition)

    def _items(self, response: api.FetchResponse) -> list[Any]:
        records = records_of(response)
        self._has_begun = True
        self._request = _request(self._read, response.partition)
        self._request.offset = records[-1].offset + 1 if records else response.base_offset
        self._request.route_epoch = response.route_epoch
        if records and self._read.group:
            # A new stream does not know the last message of the broken one.
            gap = 0 if self._last_sequence is None else records[0].sequence - self._last_sequence - 1
            records[0].removed_before, self._removed = self._removed + max(response.removed_messages, gap), 0
        if records:
            self._last_sequence = records[-1].sequence
        else:
            self._removed += response.removed_messages
            self._last_sequence = response.passed_sequence or self._last_sequence
        return self._without_early(records)

    def _without_early(self, records: Batch) -> Batch:
        if (since_ms := self._since_ms) is not None:
            # A node gives earlier messages too if the time is in the future, or the node is old.
            records = list(itertools.dropwhile(lambda record: record.timestamp_ms < since_ms, records))
            self._since_ms = None if records else since_ms
        return records


def _request(read: Read, partition: int) -> api.FetchRequest:
    return api.FetchRequest(
        topic=read.topic,
        partition=partition,
        group=read.group,
        follow_group=bool(read.group),
        until_end=not read.follows,
    )


def first_request(read: Read, partition: int) -> api.FetchRequest:
    request, start = _request(read, partition), api.FETCH_FROM_EARLIEST
    if read.after is not None:
        start = api.FETCH_FROM_AFTER_SEQUENCE
        request.route_epoch, request.after_sequence = read.after
    elif read.after_offsets and partition in read.after_offsets:
        start = api.FETCH_FROM_OFFSET
        request.offset = read.after_offsets[partition] + 1
    elif read.since_ms is not None:
        start = api.FETCH_FROM_TIME
        request.time_ms = read.since_ms
    elif read.last is not None:
        start = api.FETCH_FROM_LAST_MESSAGES if read.last else api.FETCH_FROM_LATEST
        request.last_messages = read.last
    setattr(request, "from", start)
    return request


def records_of(response: api.FetchResponse) -> Batch:
    records: Batch = []
    messages, partition, offset = iter(response.messages), response.partition, response.base_offset
    runs = (response.run_lengths, response.run_sequences, response.run_route_epochs, response.run_timestamps_ms)
    for run, (length, first, epoch, timestamp_ms) in enumerate(zip(*runs, strict=True)):
        offset = response.run_offsets[run] if response.run_offsets else offset
        for at, one in enumerate(itertools.islice(messages, length)):
            place = (partition, offset + at, epoch, timestamp_ms)
            records.append(Record(one.value, one.message_group, first and first + at, one.key, headers_of(one), *place))
        offset += length
    return records
