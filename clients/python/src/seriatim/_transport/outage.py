"""The back-off that all calls of a client share."""

import time

from .._connection import Connection
from .._errors import SeriatimError
from .._log import log
from .._time import pause_seconds

# A node that answers the greeting and then drops the connection is dialed at most this often.
DIAL_INTERVAL_SECONDS = 0.1


class Outage:
    """Says when the next connection may be dialed, and logs when an outage begins and ends.

    The client tries each endpoint once without a pause, so a fail-over is quick.
    """

    def __init__(self, endpoints: int):
        self.problem: str | None = None  # Why the client left a node. None once it has another.
        self._endpoints = endpoints
        self._failures = 0  # Connections in a row that no node has answered.
        self._next_dial = 0.0

    def seconds_left(self) -> float:
        return max(0, self._next_dial - time.monotonic())

    def lost(self, node: Connection, error: SeriatimError) -> None:
        self.problem = str(error)
        if node.is_greeted:
            self._next_dial = node.dialed_at + DIAL_INTERVAL_SECONDS
            return
        self._failures += 1
        if self._failures >= self._endpoints:
            pause = pause_seconds(self._failures - self._endpoints) / min(self._endpoints, 3)
            self._next_dial = time.monotonic() + pause
        if self._failures == self._endpoints:
            log.warning("the client reaches no node, and keeps trying: %s", error)

    def reached(self, node: Connection) -> None:
        self.problem = None
        failures, self._failures = self._failures, 0
        if failures >= self._endpoints:
            log.info("the client has reached %s", node.endpoint)
