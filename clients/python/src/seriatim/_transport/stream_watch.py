"""Ends the streams of a silent node, for streams that have no heartbeats."""

import contextlib
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass, field

import grpc

from .._connection import Connection
from .._errors import SeriatimError
from .link import ATTEMPT_SECONDS_MIN, Link
from .silence import SilentNodeError
from .status import is_refusal

PING_INTERVAL_SECONDS = 0.5


@dataclass(eq=False)
class Watched:
    """The streams on one connection."""

    calls: set[grpc.RpcContext] = field(default_factory=set)
    has_heard: bool = False  # A stream sets it at each response.


class StreamWatch:
    """While the streams of a connection are quiet, one thread pings their node for all of them."""

    def __init__(self, link: Link):
        self._link = link
        self._lock = threading.Lock()
        self._watched: dict[Connection, Watched] = {}
        self._timeouts = 0  # Each gives the next ping a second more. That spares a slow link.

    @contextlib.contextmanager
    def watching(self, node: Connection, call: grpc.RpcContext) -> Iterator[Watched]:
        """Cancels the call if its node is silent, or if the client closes."""
        with self._lock:
            if node not in self._watched:
                self._link.pool.submit(lambda: self._watch(node))
                self._watched[node] = Watched()
            watched = self._watched[node]
            watched.calls.add(call)
        try:
            yield watched
        finally:
            with self._lock:
                watched.calls.discard(call)

    def _watch(self, node: Connection) -> None:
        while True:
            time.sleep(PING_INTERVAL_SECONDS)
            with self._lock:
                watched = self._watched[node]
                if not watched.calls:
                    del self._watched[node]
                    return
            is_silent = not watched.has_heard and not self._answers(node) and not watched.has_heard
            watched.has_heard = False
            if is_silent or self._link.is_closed:
                for call in watched.calls.copy():
                    call.cancel()

    def _answers(self, node: Connection) -> bool:
        try:
            self._link.capabilities(node, ATTEMPT_SECONDS_MIN + self._timeouts)
            self._timeouts = 0
        except grpc.RpcError as error:
            # A stream ends by itself if its connection is broken.
            if is_refusal(error) or error.code() != grpc.StatusCode.DEADLINE_EXCEEDED:
                return True
            self._timeouts += 1
            return False
        except SilentNodeError:
            return False
        except (SeriatimError, ValueError):  # The token supplier has failed, or the channel closed.
            return True
        return True
