"""The entry to the package for programs with asyncio."""

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, Self, TypeVar, overload

from ._async_topic import AsyncTopic
from ._awaiting import in_thread
from ._client import Client
from ._closing import keeping
from ._codecs import Codec
from ._errors import SendsLostError
from ._producer import Producer, flush_all_async
from ._tracing import Tracing
from ._working.stream import wait_for_ends
from .admin import AsyncAdmin

V = TypeVar("V")


class AsyncClient:
    """A `Client` whose calls are awaited, with the same arguments. It never blocks the loop.

    It belongs to no event loop, so you can make it before your loop runs.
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
        self._blocking = Client(
            endpoints,
            token=token,
            tls=tls,
            certificate=certificate,
            allow_plaintext_token=allow_plaintext_token,
            tracing=tracing,
        )
        self.admin = AsyncAdmin(self._blocking.admin)
        """All administrative calls."""

    @overload
    def topic(self, name: str, *, producer: Producer | None = None) -> AsyncTopic[bytes]: ...
    @overload
    def topic(self, name: str, codec: type[V] | Codec[V], *, producer: Producer | None = None) -> AsyncTopic[V]: ...
    @overload
    def topic(self, name: str, codec: object, *, producer: Producer | None = None) -> AsyncTopic[Any]: ...
    def topic(self, name: str, codec: object = bytes, *, producer: Producer | None = None) -> AsyncTopic[Any]:
        """Names a topic, and the type of its messages, as `Client.topic` does."""
        return AsyncTopic(self._blocking.topic(name, codec, producer=producer))

    async def flush(self) -> None:
        """Waits for the earlier sends of all producers. Raises SendsLostError if some failed."""
        await flush_all_async(self._blocking._producers)

    async def close(self) -> None:
        """Flushes, and disconnects. A worker or a reader that still runs ends with CLOSED."""
        if streams := self._blocking._begin_close():
            await in_thread(self._blocking._link.pool, lambda: wait_for_ends(streams))
        try:
            await flush_all_async(self._blocking._producers, closes=True)
        except SendsLostError:
            self._blocking._link.close()
            raise
        self._blocking._link.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, _type: object, raised: object, _traceback: object) -> None:
        with keeping(raised):
            await self.close()
