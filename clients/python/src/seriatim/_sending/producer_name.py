"""The name of a producer, which keeps its producer id across processes."""

import threading
import uuid
from collections.abc import Sequence

from .._connection import Connection
from .._errors import SeriatimError, marked
from .._receipt import GroupPosition
from .._transport.link import Link
from ..v1 import broker_pb2 as api
from .group import Identity

OPEN_ATTEMPTS_MAX = 3


class ProducerName:
    """Takes the name over once. It never opens the name again, so a fenced producer stays so."""

    def __init__(self, link: Link, name: str):
        self._link = link
        self._name = name
        self._instance = uuid.uuid4().hex
        self._lock = threading.Lock()
        self._newest_epoch = 0
        self._identity: Identity | None = None
        self._fenced_topics: set[str] = set()

    def identity(self, node: Connection, topic: str, timeout: float) -> Identity:
        """Gives the identity, after the topic's partitions were asked to refuse older instances."""
        with self._lock:
            if self._identity is None:
                self._identity = self._open(node, topic, timeout)
            elif topic not in self._fenced_topics:
                self._ask(node, topic, self._identity, [], timeout)
            self._fenced_topics.add(topic)
            return self._identity

    def positions(
        self, node: Connection, topic: str, groups: Sequence[str], timeout: float
    ) -> list[GroupPosition | SeriatimError]:
        """Asks for up to 4,096 groups."""
        identity = self.identity(node, topic, timeout)
        response = self._ask(node, topic, identity, groups, timeout)
        positions: list[GroupPosition | SeriatimError] = list(
            map(GroupPosition, groups, response.last_producer_sequences, response.last_group_sequences)
        )
        for refusal in response.partition_errors:
            for at in refusal.message_indexes:
                positions[at] = marked(SeriatimError(refusal.code, refusal.message), retryable=refusal.retryable)
        return positions

    def _open(self, node: Connection, topic: str, timeout: float) -> Identity:
        request = api.OpenWriterRequest(topic=topic, producer_name=self._name, instance=self._instance)
        for _ in range(OPEN_ATTEMPTS_MAX):
            request.previous_epoch = self._newest_epoch
            response = self._link.ask(node, node.broker.OpenWriter, request, timeout)
            if response.opened:
                return Identity(response.producer_id, response.epoch)
            self._newest_epoch = response.epoch
        raise SeriatimError("NOT_READY", f"other processes keep opening the producer {self._name!r}")

    def _ask(
        self, node: Connection, topic: str, identity: Identity, groups: Sequence[str], timeout: float
    ) -> api.OpenWriterResponse:
        request = api.OpenWriterRequest(
            topic=topic, producer_name=self._name, producer_id=identity.producer_id, epoch=identity.epoch, groups=groups
        )
        return self._link.ask(node, node.broker.OpenWriter, request, timeout)
