"""The entry to the package for programs with threads."""

import asyncio
import contextlib
import re
import threading
import weakref
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Self, TypeVar, overload

import grpc

from ._closing import close_without_deadlock, keeping
from ._codecs import Codec, codec_for
from ._connection import Connection
from ._errors import SendsLostError, require
from ._producer import Producer, flush_all
from ._replies import ReplyWaits
from ._tracing import Tracing
from ._transport.credentials import Credentials
from ._transport.link import Link
from ._transport.stream_watch import StreamWatch
from .admin import Admin
from .admin._invoker import Invoker
from .v1 import broker_pb2, subscription_pb2
from .v1.broker_pb2_grpc import BrokerStub
from .v1.subscription_pb2_grpc import SubscriptionsStub

if TYPE_CHECKING:
    from ._topic import Topic

In = TypeVar("In")
Out = TypeVar("Out")
V = TypeVar("V")


class Client(contextlib.AbstractContextManager["Client"], contextlib.AbstractAsyncContextManager["Client"]):
    """The connection to one cluster. Threads can share it. It connects at its first call.

    It logs to the logger `seriatim`. If it gets PEER_UNREACHABLE from running nodes, check `tls`.

    Args:
        endpoints: A list of `host:port`, or one text with commas. The client begins at any of them.
        token: A token, or a function that gives one. The client calls the function for each
            request and stream, in any thread, so it should keep its token for a while.
        tls: The authority's file, or True for the public authorities.
        certificate: The files of a client certificate and of its key. The client reads all files
            again for each new connection.
        allow_plaintext_token: Allows a token without TLS beyond loopback.
        tracing: For example `seriatim.opentelemetry.OpenTelemetry()`.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str],
        *,
        token: str | Callable[[], str] | None = None,
        tls: bool | str | Path | None = None,
        certificate: tuple[str | Path, str | Path] | None = None,
        allow_plaintext_token: bool = False,
        tracing: Tracing | None = None,
    ):
        addresses = [one.strip() for one in (endpoints.split(",") if isinstance(endpoints, str) else endpoints)]
        is_valid = addresses and all(re.fullmatch(r"[^/\s]+:\d+", one) for one in addresses)
        require(is_valid, f"give at least one endpoint, each as host:port, not {endpoints!r}")
        self._link = Link(addresses, Credentials(addresses, token, tls, certificate, allow_plaintext_token))
        self._watch = StreamWatch(self._link)
        self._tracing = tracing
        self._producers: weakref.WeakSet[Producer] = weakref.WeakSet()
        self._shared_producer: Producer | None = None
        self._has_warned_of_call_in_step = False
        self._is_closing = False
        self._lock = threading.RLock()
        self._reply_waits: weakref.WeakValueDictionary[tuple[str, str], ReplyWaits] = weakref.WeakValueDictionary()
        self.admin = Admin(Invoker(self._link, self._watch))
        """All administrative calls. `Topic` and `Subscription` have those for daily work."""

    @overload
    def topic(self, name: str, *, producer: Producer | None = None) -> "Topic[bytes]": ...
    @overload
    def topic(self, name: str, codec: type[V] | Codec[V], *, producer: Producer | None = None) -> "Topic[V]": ...
    @overload
    def topic(self, name: str, codec: object, *, producer: Producer | None = None) -> "Topic[Any]": ...
    def topic(self, name: str, codec: object = bytes, *, producer: Producer | None = None) -> "Topic[Any]":
        """Names a topic, and the type of its messages.

        Args:
            codec: `bytes`, `str` for UTF-8, any other type for JSON, or a `Codec`.
            producer: Sends in place of the producer that the client's topics share.
        """
        from ._topic import Topic  # It imports this module.

        require(producer is None or producer._client is self, "`producer` belongs to another client")
        return Topic(self, name, codec_for(codec), producer or self._producer())

    def flush(self) -> None:
        """Waits for the earlier sends of all producers. Raises SendsLostError if some failed."""
        flush_all(self._producers)

    def close(self) -> None:
        """Flushes, and disconnects. A worker or a reader that still runs ends with CLOSED."""
        close_without_deadlock(self._close)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, _type: object = None, raised: object = None, _traceback: object = None) -> None:
        with keeping(raised):
            self.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, _type: object = None, raised: object = None, _traceback: object = None) -> None:
        with keeping(raised):
            await asyncio.to_thread(self.close)

    def create_topic(self, name: str, **settings: Any) -> broker_pb2.CreateTopicResponse:
        """Deprecated: use `Topic.create`. `settings` are fields of CreateTopicRequest."""
        request = broker_pb2.CreateTopicRequest(name=name, **settings)
        return self.call(lambda channel: BrokerStub(channel).CreateTopic, request)

    def create_subscription(
        self, topic: str, name: str, **settings: Any
    ) -> subscription_pb2.CreateSubscriptionResponse:
        """Deprecated: use `Subscription.create`. `settings` are fields of its request."""
        request = subscription_pb2.CreateSubscriptionRequest(topic=topic, name=name, **settings)
        return self.call(lambda channel: SubscriptionsStub(channel).CreateSubscription, request)

    def call(self, method: "Callable[[grpc.Channel], grpc.UnaryUnaryMultiCallable[In, Out]]", request: In) -> Out:
        """Deprecated: use `admin`. Calls a generated stub, and retries even an unknown outcome."""
        link = self._link
        return link.retry(
            lambda node, seconds: link.ask(node, method(node.channel), request, seconds), may_lack_method=False
        )

    @contextlib.contextmanager
    def connect(self) -> Iterator[Connection]:
        """Lends the connection for one attempt with a generated stub of `seriatim.v1`."""
        with self._link.connect() as node:
            yield node

    @property
    def _blocking(self) -> "Client":
        """Lets `Producer` and `Worker` take either kind of client."""
        return self

    def _producer(self) -> Producer:
        with self._lock:
            self._shared_producer = self._shared_producer or Producer(self)
            return self._shared_producer

    def _close(self) -> None:
        self._is_closing = True
        try:
            flush_all(self._producers, closes=True)
        except SendsLostError:
            self._link.close()
            raise
        self._link.close()
