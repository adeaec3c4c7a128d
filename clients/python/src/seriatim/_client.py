import asyncio
import contextlib
import inspect
import itertools
import random
import re
import threading
import time
import traceback
import weakref
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, TypeVar

import grpc

from ._errors import RETRYABLE, SeriatimError, error_of, require
from ._silence import PROBE_LIFE_SECONDS, SilenceCheck, SilentNodeError
from .v1 import broker_pb2 as api, subscription_pb2 as sub
from .v1.broker_pb2_grpc import BrokerStub
from .v1.subscription_pb2_grpc import SubscriptionsStub

In = TypeVar("In")
Out = TypeVar("Out")
CALL_SECONDS_MAX, ATTEMPT_SECONDS_MIN = 30, 3
# A node that refuses calls might be cut off. The client leaves it, but not more often than this.
CONNECTION_SECONDS_MIN = 0.5
# Many proxies allow 100 calls on a connection. Further calls wait, and sends need some too.
CONNECTION_WORKERS_MAX = 64
# Other processes may need the few connections that an identity has. A node allows 1,024 calls.
IDENTITY_CONNECTION_WORKERS_MAX = 1000
CLOSE_SECONDS_MAX = 2  # In a signal handler or a callback.
_LOCKING_MODULES = {__name__, "seriatim._producer", "seriatim._silence", "concurrent.futures._base", "logging"}
_LOOPBACK = re.compile(r"(localhost|127(\.\d+){3}|\[::1\]):\d+")
_OPTIONS = [("grpc.enable_retries", 0), ("grpc.max_receive_message_length", 256 << 20)]
# Otherwise a new channel shares the socket of an old one, which might lead to a frozen node.
_OPTIONS += [("grpc.use_local_subchannel_pool", 1)]


class Connection:
    """A channel to one endpoint. Each call on it must carry `metadata`."""

    def __init__(self, endpoint: str, channel: grpc.Channel):
        self.endpoint, self.channel, self.broker = endpoint, channel, BrokerStub(channel)
        self.metadata: tuple[tuple[str, str], ...] = ()
        self.users, self.kept_until = 0, time.monotonic() + CONNECTION_SECONDS_MIN
        self.workers = 0
        self.added: list[Connection] = []  # Further channels to the endpoint, for workers only.


class Client(contextlib.AbstractContextManager["Client"], contextlib.AbstractAsyncContextManager["Client"]):
    """The connection to one cluster. Threads and event loops can share it."""

    def __init__(
        self,
        endpoints: str | Sequence[str],
        *,
        token: str | None = None,
        tls: bool | str | Path | None = None,
        certificate: tuple[str | Path, str | Path] | None = None,
        allow_plaintext_token: bool = False,
    ):
        addresses = [one.strip() for one in (endpoints.split(",") if isinstance(endpoints, str) else endpoints)]
        valid = addresses and all(re.fullmatch(r"[^/\s]+:\d+", one) for one in addresses)
        require(valid, f"give at least one endpoint, each as host:port, not {endpoints!r}")
        require(re.fullmatch("[ -~]*", token := (token or "").strip()), "a token must be printable ASCII")
        require(tls or not certificate, "a client certificate needs `tls`")
        safe = tls or allow_plaintext_token or all(map(_LOOPBACK.fullmatch, addresses))
        require(safe or not token, "a token needs `tls`, or `allow_plaintext_token=True`")
        authority = None if isinstance(tls, bool) or not tls else Path(tls).read_bytes()
        pair = [Path(file).read_bytes() for file in reversed(certificate or ())]
        self._tls = grpc.ssl_channel_credentials(authority, *pair) if tls else None
        self._token = (("authorization", f"Bearer {token}"),) if token else ()
        self._endpoints, self._cluster = itertools.cycle(addresses), ""
        self._lock, self._closed = threading.Lock(), False
        self._silence = SilenceCheck(addresses, self._probe)
        self._current: Connection | None = None
        self._limits: api.GetCapabilitiesResponse | None = None
        self._producers: weakref.WeakSet[Any] = weakref.WeakSet()

    def create_topic(self, name: str, **settings: Any) -> api.CreateTopicResponse:
        """Creates a topic unless it exists. `settings` are fields of CreateTopicRequest."""
        request = api.CreateTopicRequest(name=name, **settings)
        return self.call(lambda channel: BrokerStub(channel).CreateTopic, request)

    def create_subscription(self, topic: str, name: str, **settings: Any) -> sub.CreateSubscriptionResponse:
        """Like `create_topic`. `settings` are fields of CreateSubscriptionRequest."""
        request = sub.CreateSubscriptionRequest(topic=topic, name=name, **settings)
        return self.call(lambda channel: SubscriptionsStub(channel).CreateSubscription, request)

    def call(self, method: "Callable[[grpc.Channel], grpc.UnaryUnaryMultiCallable[In, Out]]", request: In) -> Out:
        """Calls a generated stub. Retries for 30 s, also after an unknown outcome."""
        deadline, unknown, failures, timeouts = time.monotonic() + CALL_SECONDS_MAX, False, 0, 0
        while True:
            try:
                with self.connect() as node:
                    return self._ask(node, method(node.channel), request, ATTEMPT_SECONDS_MIN + timeouts)
            except SeriatimError as error:
                unknown = error.unknown = unknown or error.unknown
                pause, failures = error.retry_after_seconds + pause_seconds(failures), failures + 1
                timeouts += error.code == "DEADLINE"
                if error.code not in RETRYABLE or time.monotonic() + pause > deadline:
                    raise
            time.sleep(pause)

    @contextlib.contextmanager
    def connect(self) -> Iterator[Connection]:
        """Lends the connection for one attempt. After a failure, the next one has a new node."""
        with self._lock:
            require(not self._closed, "the client is closed", "CLOSED")
            if self._current is None:
                self._current = self._dial(next(self._endpoints))
            node, sent = self._current, False
            node.users += 1
        try:
            self._greet(node)
            sent = True
            yield node
        except grpc.RpcError as cause:
            error = error_of(cause, node.endpoint)
            error.unknown &= sent
            self._leave(node, error)
            raise error from cause
        except SilentNodeError:
            error = SeriatimError("PEER_UNREACHABLE", f"{node.endpoint} is silent", sent)
            self._leave(node, error)
            raise error from None
        finally:
            with self._lock:
                node.users -= 1
                if node.users == 0 and node is not self._current:
                    node.channel.close()

    def close(self) -> None:
        """Waits for pending sends, and disconnects. A worker that still runs ends with CLOSED."""
        close_without_deadlock(self._close)

    def _close(self) -> None:
        for producer in list(self._producers):
            producer.close()
        with self._lock:
            if self._current and not self._current.users:
                self._current.channel.close()
            self._closed, self._current = True, None

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aexit__(self, *_: object) -> None:
        await asyncio.to_thread(self.close)

    def _dial(self, to: str) -> Connection:
        # gRPC obeys `https_proxy`. That proxy must see neither plain text nor loopback traffic.
        tls = self._tls
        options = [*_OPTIONS, ("grpc.enable_http_proxy", int(bool(tls) and not _LOOPBACK.fullmatch(to)))]
        return Connection(to, grpc.secure_channel(to, tls, options) if tls else grpc.insecure_channel(to, options))

    def _ask(self, node: Connection, method: Callable[..., Out], request: object, timeout: float) -> Out:
        """Makes one call inside `connect`. Gives it up if the node is silent."""
        return self._silence.watch(node.endpoint, lambda: method(request, timeout, node.metadata or self._headers()))

    def _headers(self) -> tuple[tuple[str, str], ...]:
        return (*self._token, ("seriatim-cluster", self._cluster)) if self._cluster else self._token

    def _probe(self, endpoint: str) -> None:
        """Makes the cheapest call on a new connection."""
        probe = self._dial(endpoint)
        with probe.channel:
            probe.broker.GetCapabilities(api.GetCapabilitiesRequest(), PROBE_LIFE_SECONDS, self._headers())

    @contextlib.contextmanager
    def _place_worker(self, shared: Connection) -> Iterator[Connection]:
        """Lends the connection for one stream: the shared one, or a further one if that is full."""
        workers_max = IDENTITY_CONNECTION_WORKERS_MAX if self._token or self._tls else CONNECTION_WORKERS_MAX
        with self._lock:
            place = next((one for one in (shared, *shared.added) if one.workers < workers_max), None)
            if place is None:
                shared.added.append(place := self._dial(shared.endpoint))
            place.workers += 1
        try:
            try:
                self._greet(place)
            except grpc.RpcError:  # For example, the identity is limited to one connection.
                with self._lock:
                    _unplace_worker(shared, place)
                    place = shared
                    place.workers += 1
            yield place
        finally:
            with self._lock:
                _unplace_worker(shared, place)

    def _greet(self, node: Connection, timeout: float = ATTEMPT_SECONDS_MIN) -> None:
        """Pins the cluster. A dead node fails here, before a request's outcome can be unknown."""
        if not self._cluster:
            found = self._ask(node, node.broker.DescribeCluster, api.DescribeClusterRequest(nodes_only=True), timeout)
            self._cluster = self._cluster or found.cluster_id
        if not node.metadata:
            self._limits = self._ask(node, node.broker.GetCapabilities, api.GetCapabilitiesRequest(), timeout)
            node.metadata = self._headers()

    def _leave(self, node: Connection, error: SeriatimError) -> None:
        refused = error.code in RETRYABLE - {"LIMIT_EXCEEDED"} and time.monotonic() > node.kept_until
        with self._lock:
            if node is self._current and (refused or error.code == "PEER_UNREACHABLE"):
                self._current = None


def _unplace_worker(shared: Connection, place: Connection) -> None:
    place.workers -= 1
    if place.workers == 0 and place is not shared:
        shared.added.remove(place)
        place.channel.close()


def close_without_deadlock(close: Callable[[], None]) -> None:
    """A signal handler or a callback runs inside other code, which `close` might wait for."""
    modules = (frame.f_globals.get("__name__") for frame, _ in traceback.walk_stack(inspect.currentframe()))
    if _LOCKING_MODULES.intersection(itertools.dropwhile(_LOCKING_MODULES.__contains__, modules)):
        start_thread(close).join(CLOSE_SECONDS_MAX)
    else:
        close()


def pause_seconds(failures: int) -> float:
    return min(0.05 * 2.0 ** min(failures, 5), 1) * random.uniform(0.5, 1)


def start_thread(function: Callable[..., object], *args: object) -> threading.Thread:
    thread = threading.Thread(target=function, args=args, name="seriatim", daemon=True)
    thread.start()
    return thread
