"""Reads a group or a partition, and continues at the last position when a stream breaks."""

import dataclasses
import itertools
import time
from collections.abc import Generator, Iterator
from typing import Any

from .._awaiting import CALL_SECONDS
from .._errors import SeriatimError, require
from .._read_event import ReadEvent
from .._record import Record
from .._time import pause_seconds
from .._wire import headers_of
from ..v1 import broker_pb2 as api
from .feed import Feed
from .read import Read
from .topic_progress import TopicProgress, Verdict

# A new leader knows the end of its log only after its first commit.
BEHIND_SECONDS = 5
# Only one endpoint might be of another cluster, so the others get this time to answer.
OTHER_CLUSTER_SECONDS = 5
PARTITIONS_CHECK_SECONDS = 5
REPEAT_SECONDS = 1

Batch = list[Record[Any]]


def topic_source(feed: Feed[Any], read: Read) -> Iterator[list[Any]]:
    """Adds a source for each partition, also for those that the topic gets later."""
    link, known, request = feed.link, 0, api.DescribeTopicRequest(name=read.topic)
    progress = TopicProgress(feed)
    while True:
        try:
            found = link.retry(lambda node, seconds: link.ask(node, node.broker.DescribeTopic, request, seconds))
        except SeriatimError as error:
            if not (known and error.retryable):
                raise
        else:
            count = max(known, found.topic.partitions)  # A node that lags can report fewer.
            text = f"`after` names a partition that the topic lacks; it has {count}"
            require(all(partition < count for partition in read.after), text, "UNKNOWN_PARTITION")
            if not read.follows:
                progress.partitions_end = count
            # All messages of an added partition are new.
            its_read = dataclasses.replace(read, last=None) if known else read
            for partition in range(known, count):
                feed.add(Fetch(feed, its_read, partition, progress).batches())
            known = count
        yield []
        if not read.follows or feed.closed.wait(PARTITIONS_CHECK_SECONDS):
            return


class Fetch:
    """Gives records or events. Records can't show a reset or a gap, so those end their read."""

    def __init__(self, feed: Feed[Any], read: Read, partition: int = 0, progress: TopicProgress | None = None):
        self._feed = feed
        self._read = read
        self._progress = progress
        self._request = read.request(partition)
        self._since_ms = read.since_ms  # None from the first message on that is not too early.
        self._takes_stored = read.begins_at_stored(partition)  # No message is unread so far.
        self._responses = 0
        self._removed = 0  # For the next record.

    def batches(self) -> Iterator[list[Any]]:
        failures, failing_since = 0, 0.0
        while not self._feed.closed.is_set():
            responses = self._responses
            try:
                verdict = yield from self._stream()
            except SeriatimError as error:
                error.unknown = False
                was_open = self._responses > responses
                if was_open or not failures:
                    failures, failing_since = 0, time.monotonic()
                self._prepare_retry(error, time.monotonic() - failing_since, was_open)
                self._feed.closed.wait(error.retry_after_seconds + pause_seconds(failures))
                failures += 1
                continue
            if isinstance(verdict, SeriatimError):
                raise verdict
            if verdict == "end" and not self._read.follows:
                break
            failures = 0
            self._feed.closed.wait(REPEAT_SECONDS if verdict == "repeat" else pause_seconds(0))
        if self._progress:
            self._progress.end(self._request.partition)

    def _stream(self) -> Generator[list[Any], None, Verdict | SeriatimError]:
        """Reads one stream. It returns the error of a break, which no retry can fix."""
        progress = self._progress
        for response in self._feed.responses(lambda node: node.broker.Fetch, self._request):
            self._responses += 1
            if progress and response.after_partitions and (verdict := progress.hold(response)) != "pass":
                return verdict
            if broken := self._break_in(response):
                return broken
            yield self._messages(response) if response.messages else self._notice(response)
            if progress:
                progress.advance(response)
        return "end"

    def _prepare_retry(self, error: SeriatimError, seconds: float, was_open: bool) -> None:
        """Raises if the read must end."""
        has_begun = self._responses > 0
        may_retry = error.retryable and (seconds < CALL_SECONDS or (self._read.follows and has_begun))
        if error.code == "INVALID_REQUEST" and self._request.whole_topic:
            text = f"a read of a whole topic needs nodes of 0.3.0 ({error.text})"
            raise SeriatimError("UNSUPPORTED", text) from error
        if error.code in ("NEW_CLUSTER", "WRONG_CLUSTER"):
            may_retry &= seconds < OTHER_CLUSTER_SECONDS
        elif error.code == "UNAUTHENTICATED" and was_open:
            may_retry = self._feed.link.credentials.has_supplier
        elif error.code == "OFFSET_OUT_OF_RANGE":
            may_retry = (has_begun or self._takes_stored) and seconds < BEHIND_SECONDS
            if self._takes_stored:  # Retention has moved the start.
                self._request = self._read.request(self._request.partition)
        if not may_retry:
            raise error

    def _break_in(self, response: api.FetchResponse) -> SeriatimError | None:
        if self._read.gives_events:
            return None
        if response.reset_reason:
            text = f"the stored messages don't continue those that you have read ({response.reset_reason!r})"
            return SeriatimError("READ_RESET", f"{text}; drop them and read again, or read events")
        if response.removed_messages and not self._takes_stored:
            text = f"{response.removed_messages} unread messages of group {self._read.group!r} are removed"
            return SeriatimError("OFFSET_OUT_OF_RANGE", f"{text}; read from the oldest message, or read events")
        return None

    def _notice(self, response: api.FetchResponse) -> list[ReadEvent[Any]]:
        self._request.position = position = response.position
        reset, removed = response.reset_reason or None, response.removed_messages
        if reset:
            self._takes_stored = False  # The read's own start is void, so the position must stay.
        if self._read.gives_events:
            return [ReadEvent(position=position, reset=reset, removed_before=removed, partition=response.partition)]
        self._removed += removed
        return []

    def _messages(self, response: api.FetchResponse) -> list[Any]:
        records, history = records_of(response), response.history
        self._request.position = self._position_of(records[-1], history)
        if (since_ms := self._since_ms) is not None:
            # A node gives earlier messages too if the time is in the future.
            records = list(itertools.dropwhile(lambda record: record.timestamp_ms < since_ms, records))
        if records:
            records[0].removed_before, self._removed = self._removed, 0
            self._since_ms, self._takes_stored = None, False
        if not self._read.gives_events:
            return records
        return [
            ReadEvent(position=self._position_of(one, history), record=one, partition=one.partition) for one in records
        ]

    def _position_of(self, record: Record[Any], history: str) -> str:
        place = record.position if self._read.group else f"p{record.partition}:{record.offset + 1}"
        return f"{place}:{record.timestamp_ms}:{history}".removesuffix(":")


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
