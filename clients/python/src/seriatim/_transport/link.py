"""The way from a client to its cluster. All calls share it."""

import contextlib
import itertools
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from typing import TypeVar

import grpc

from .._awaiting import CALL_SECONDS, abandoned, queued_seconds
from .._connection import Connection, Metadata
from .._errors import SeriatimError, require
from .._threads import ThreadPool
from .._time import chance, pause_seconds
from ..v1 import broker_pb2 as api
from .attempts import Attempts
from .credentials import Credentials
from .outage import Outage
from .silence import PROBE_LIFE_SECONDS, SilenceCheck, SilentNodeError
from .status import error_of, lacks_method

Out = TypeVar("Out")
ATTEMPT_SECONDS_MIN = 3
GREETING_SECONDS = 3
# A cluster at a lower level would ignore some fields of this client's requests.
FEATURE_LEVEL_MIN = 10
AWAITED_CALLS_MAX = 64
# A node that refuses calls might be cut off. The client leaves it, but not more often than this.
CONNECTION_SECONDS_MIN = 0.5
# Many proxies allow 100 calls on a connection. Further calls wait, and sends need some too.
CONNECTION_STREAMS_MAX = 64
# Other processes may need the few connections that an identity has. A node allows 1,024 calls.
IDENTITY_CONNECTION_STREAMS_MAX = 1000


class Link:
    """Keeps a connection to one endpoint, and moves on to the next one after a failure."""

    def __init__(self, endpoints: Sequence[str], credentials: Credentials):
        self.credentials = credentials
        self.pool = ThreadPool()
        self.awaited_pool = ThreadPool(AWAITED_CALLS_MAX)  # Runs the blocking calls that asyncio awaits.
        self.silence = SilenceCheck(endpoints, self._probe, self.pool)
        self.outage = Outage(len(endpoints))
        self.limits: api.GetCapabilitiesResponse | None = None
        self.is_closed = False
        self._endpoints = itertools.islice(itertools.cycle(endpoints), first_endpoint(len(endpoints)), None)
        self._cluster = ""
        self._attempts = Attempts()
        self._lock = threading.RLock()  # A log handler can call the client.
        self._current: Connection | None = None

    @contextlib.contextmanager
    def connect(self, *, may_lack_method: bool = False) -> Iterator[Connection]:
        """Lends the connection for one attempt, and turns gRPC's errors into SeriatimError.

        With `may_lack_method`, a node that does not know the method gives UNSUPPORTED.
        """
        node, sent = self._borrow(), False
        try:
            self._greet(node)
            sent = True
            yield node
        except grpc.RpcError as cause:
            if sent and may_lack_method and lacks_method(cause):
                text = f"{node.endpoint} does not know this call; upgrade the nodes"
                raise SeriatimError("UNSUPPORTED", text) from cause
            error = error_of(cause, node.endpoint)
            error.unknown &= sent
            self.leave(node, error)
            raise error from cause
        except SilentNodeError:
            error = SeriatimError("PEER_UNREACHABLE", f"{node.endpoint} is silent", sent)
            self.leave(node, error)
            raise error from None
        finally:
            with self._lock:
                node.users -= 1
                if node.users == 0 and node is not self._current:
                    node.channel.close()

    def ask(self, node: Connection, method: Callable[..., Out], request: object, timeout: float) -> Out:
        """Makes one call inside `connect`. Gives it up if the node is silent."""
        metadata = node.metadata
        with self._attempts.numbered(request) as header:
            return self.silence.watch(node.endpoint, lambda: method(request, timeout, (*metadata, header)))

    def retry(
        self,
        attempt: Callable[[Connection, float], Out],
        timeout: float = CALL_SECONDS,
        *,
        repeatable: bool = True,
        may_lack_method: bool = True,
    ) -> Out:
        """Calls `attempt(node, seconds)` until it succeeds, fails for good, or the time is over."""
        require(timeout > 0, "`timeout` must be above 0")
        deadline, is_abandoned = time.monotonic() + timeout - queued_seconds.get(), abandoned.get()
        unknown, timeouts, failures = False, 0, 0
        while True:
            try:
                with self.connect(may_lack_method=may_lack_method) as node:
                    left = max(deadline - time.monotonic(), min(timeout, ATTEMPT_SECONDS_MIN))
                    return attempt(node, min(left, ATTEMPT_SECONDS_MIN + timeouts) if repeatable else left)
            except SeriatimError as error:
                unknown = error.unknown = unknown or error.unknown
                pause = error.retry_after_seconds + pause_seconds(failures)
                if not error.retryable or (unknown and not repeatable) or time.monotonic() + pause > deadline:
                    raise
                timeouts += error.code == "DEADLINE"
                failures += 1
                time.sleep(pause)
                if is_abandoned():
                    raise

    def capabilities(self, node: Connection, timeout: float) -> api.GetCapabilitiesResponse:
        """Asks the node, and notes its limits."""
        self.limits = self.ask(node, node.broker.GetCapabilities, api.GetCapabilitiesRequest(), timeout)
        return self.limits

    @contextlib.contextmanager
    def place_stream(self, shared: Connection) -> Iterator[Connection]:
        """Lends the connection for one stream: the shared one, or a further one if that is full."""
        streams_max = IDENTITY_CONNECTION_STREAMS_MAX if self.credentials.has_identity else CONNECTION_STREAMS_MAX
        with self._lock:
            place = next((one for one in (shared, *shared.added) if one.streams < streams_max), None)
            if place is None:
                place = self._dial(shared.endpoint)
                shared.added.append(place)
            place.streams += 1
        try:
            try:
                self._greet(place)
            except grpc.RpcError:  # For example, the identity is limited to one connection.
                with self._lock:
                    _remove_stream(shared, place)
                    place = shared
                    place.streams += 1
            yield place
        finally:
            with self._lock:
                _remove_stream(shared, place)

    def leave(self, node: Connection, error: SeriatimError) -> None:
        """Lets the next attempt go to the next endpoint, if that might help against the error."""
        may_be_cut_off = error.retryable and error.code != "LIMIT_EXCEEDED"
        is_old = time.monotonic() > node.dialed_at + CONNECTION_SECONDS_MIN
        with self._lock:
            if node is self._current and (error.code == "PEER_UNREACHABLE" or (may_be_cut_off and is_old)):
                self._current = None
                self.outage.lost(node, error)

    def close(self) -> None:
        with self._lock:
            if self._current and not self._current.users:
                self._current.channel.close()
            self.is_closed = True
            self._current = None
        self.pool.close()
        self.awaited_pool.close()

    def _borrow(self) -> Connection:
        while True:
            with self._lock:
                require(not self.is_closed, "the client is closed", "CLOSED")
                pause = self.outage.seconds_left()
                if self._current is None and not pause:
                    self._current = self._dial(next(self._endpoints))
                if self._current is not None:
                    self._current.users += 1
                    return self._current
            time.sleep(pause)

    def _dial(self, endpoint: str) -> Connection:
        return Connection(endpoint, self.credentials.open_channel(endpoint), self._headers)

    def _headers(self) -> Metadata:
        token = self.credentials.headers()
        return (*token, ("seriatim-cluster", self._cluster)) if self._cluster else token

    def _greet(self, node: Connection) -> None:
        """Pins the cluster. A dead node fails here, before a request's outcome can be unknown."""
        if not self._cluster:
            self._check_level(node)
            request = api.DescribeClusterRequest(nodes_only=True)
            found = self.ask(node, node.broker.DescribeCluster, request, GREETING_SECONDS)
            self._cluster = self._cluster or found.cluster_id
        elif not node.is_greeted:
            self.capabilities(node, GREETING_SECONDS)
        if not node.is_greeted:
            node.is_greeted = True
            self.outage.reached(node)

    def _check_level(self, node: Connection) -> None:
        """A level never falls, so one check is enough."""
        level = self.capabilities(node, GREETING_SECONDS).feature_level
        if level == 0:
            error = SeriatimError("NOT_READY", f"{node.endpoint} does not know its feature level yet")
            self.leave(node, error)
            raise error
        text = f"the cluster has feature level {level}, and this client needs {FEATURE_LEVEL_MIN}"
        require(level >= FEATURE_LEVEL_MIN, f"{text}; upgrade the nodes first", "UNSUPPORTED")

    def _probe(self, endpoint: str) -> None:
        """Makes the cheapest call on a new connection."""
        probe = self._dial(endpoint)
        with probe.channel:
            probe.broker.GetCapabilities(api.GetCapabilitiesRequest(), PROBE_LIFE_SECONDS, probe.metadata)


def first_endpoint(count: int) -> int:
    """Chooses at random, so that the clients spread over the nodes."""
    return chance.randrange(count)


def _remove_stream(shared: Connection, place: Connection) -> None:
    place.streams -= 1
    if place.streams == 0 and place is not shared:
        shared.added.remove(place)
        place.channel.close()
