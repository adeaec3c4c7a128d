"""The entry to the package for programs with threads."""

import asyncio
import contextlib
import re
import threading
import weakref
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Self, TypeVar, overload

from ._arguments import instance_of, list_of, name_of
from ._closing import close_without_deadlock, keeping
from ._codecs import Codec, codec_for
from ._errors import SendsLostError, require
from ._producer import Producer, flush_all
from ._replies import ReplyWaits
from ._state_merges import StateMerges
from ._tracing import Tracing
from ._transport.credentials import Credentials
from ._transport.link import Link
from ._transport.stream_watch import StreamWatch
from ._working.session import Session
from ._working.stream import Stream, wait_for_ends
from .admin import Admin
from .admin._invoker import Invoker

if TYPE_CHECKING:
    from ._topic import Topic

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
        given = endpoints.split(",") if isinstance(endpoints, str) else list_of(endpoints, "endpoints")
        addresses = [instance_of(str, one, "endpoints").strip() for one in given]
        is_valid = addresses and all(re.fullmatch(r"[^/\s]+:\d+", one) for one in addresses)
        require(is_valid, f"give at least one endpoint, each as host:port, not {endpoints!r}")
        require(tracing is None or hasattr(tracing, "start_send"), "`tracing` must be a tracer such as OpenTelemetry()")
        self._link = Link(addresses, Credentials(addresses, token, tls, certificate, allow_plaintext_token))
        self._watch = StreamWatch(self._link)
        self._merges = StateMerges(self._link)
        self._tracing = tracing
        self._producers: weakref.WeakSet[Producer] = weakref.WeakSet()
        self._sessions: weakref.WeakSet[Session] = weakref.WeakSet()
        self._shared_producer: Producer | None = None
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

        name_of(name, "name", "INVALID_TOPIC_NAME")
        is_ours = producer is None or instance_of(Producer, producer, "producer")._client is self
        require(is_ours, "`producer` belongs to another client")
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

    @property
    def _blocking(self) -> "Client":
        """Lets `Producer` and `Worker` take either kind of client."""
        return self

    def _producer(self) -> Producer:
        with self._lock:
            self._shared_producer = self._shared_producer or Producer(self)
            return self._shared_producer

    def _begin_close(self) -> list[Stream]:
        """Ends the workers first, so that no handler counts a failure for a closed producer."""
        self._is_closing = True
        return [stream for session in list(self._sessions) if (stream := session.abandon())]

    def _close(self) -> None:
        wait_for_ends(self._begin_close())
        try:
            flush_all(self._producers, closes=True)
        except SendsLostError:
            self._link.close()
            raise
        self._link.close()
