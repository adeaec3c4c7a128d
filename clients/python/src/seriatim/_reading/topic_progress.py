"""Keeps a moved group in order: it waits until its earlier partitions are handed out that far."""

import math
from typing import Any, Literal

from .._errors import require
from ..v1 import broker_pb2 as api
from .feed import Feed

Verdict = Literal["pass", "end", "repeat"]
"""What becomes of a held response.

With "end", it was stored after the read began. With "repeat", a restore or a recovery lies between
the two streams, so the offset that it waits for might never come.
"""


class TopicProgress:
    """How far the streams of one read of a topic are."""

    def __init__(self, feed: Feed[Any]):
        self.partitions_end: float = math.inf  # The read opens only the partitions below it.
        self._feed = feed
        self._places: dict[int, tuple[int, str]] = {}  # The next offset, and the history.
        self._ended: set[int] = set()

    def advance(self, response: api.FetchResponse) -> None:
        """Call it when the feed has the response's messages."""
        history = response.history or "".join(response.position.split(":")[3:])
        with self._feed.changed:
            self._places[response.partition] = (response.base_offset + len(response.messages), history)
            self._feed.changed.notify_all()

    def end(self, partition: int) -> None:
        with self._feed.changed:
            self._ended.add(partition)
            self._feed.changed.notify_all()

    def hold(self, response: api.FetchResponse) -> Verdict:
        with self._feed.changed:
            while (verdict := self._verdict(response)) is None:
                self._feed.changed.wait()
        return verdict

    def _verdict(self, response: api.FetchResponse) -> Verdict | None:
        if self._feed.closed.is_set():
            return "end"
        verdict: Verdict | None = "pass"
        for partition, wanted in zip(response.after_partitions, response.after_offsets, strict=True):
            offset, history = self._places.get(partition, (-1, response.history))
            if offset >= wanted:
                continue
            has_ended = partition >= self.partitions_end or partition in self._ended
            if history != response.history:
                require(not has_ended, "the cluster was restored or recovered during the read", "READ_RESET")
                return "repeat"
            if has_ended:
                return "end"
            verdict = None
        return verdict
