"""Makes the generated admin calls on the client's connection."""

import functools
import time
from collections.abc import Callable, Iterator, Mapping
from typing import Any, Concatenate, ParamSpec, TypeVar

from google.protobuf import descriptor_pool, message_factory

from .._connection import Connection
from .._errors import SeriatimError
from .._reader import AsyncReader, Reader
from .._reading.feed import Feed
from .._time import Duration, pause_seconds, seconds_of
from .._transport.link import Link
from .._transport.stream_watch import StreamWatch
from ._contradictions import refuse_contradictions
from ._conversion import from_wire, wire_fields

Out = TypeVar("Out")
Arguments = ParamSpec("Arguments")
Fields = Mapping[str, object]


class Invoker:
    def __init__(self, link: Link, watch: StreamWatch):
        self.link = link
        self._watch = watch

    def call(
        self, service: str, name: str, fields: Fields, kind: type[Out], timeout: Duration, *, repeatable: bool
    ) -> Out:
        return from_wire(kind, self.command(service, name, fields, timeout, repeatable=repeatable))

    def command(self, service: str, name: str, fields: Fields, timeout: Duration, *, repeatable: bool) -> object:
        request = _request(service, name, fields)

        def attempt(node: Connection, seconds: float) -> object:
            return self.link.ask(node, node.method(service, name), request, seconds)

        return self.link.retry(attempt, seconds_of(timeout), repeatable=repeatable)

    def stream(self, service: str, name: str, fields: Fields, kind: type[Out], timeout: Duration) -> Reader[Out]:
        feed = self.feed(service, name, fields, timeout, lambda response: [response])
        return Reader(feed, functools.partial(from_wire, kind))

    def feed(
        self, service: str, name: str, fields: Fields, timeout: Duration, items_of: Callable[[Any], list[Any]]
    ) -> Feed[Any]:
        """Retries until the first item. After that, a new stream would repeat items."""
        feed: Feed[Any] = Feed(self.link, self._watch)
        request, deadline = _request(service, name, fields), time.monotonic() + seconds_of(timeout)

        def batches() -> Iterator[list[Any]]:
            has_items, failures = False, 0
            while not feed.closed.is_set():
                try:
                    for items in map(items_of, feed.responses(lambda node: node.method(service, name), request)):
                        has_items |= bool(items)
                        yield items
                    return
                except SeriatimError as error:
                    pause = error.retry_after_seconds + pause_seconds(failures)
                    if has_items or not error.retryable or time.monotonic() + pause > deadline:
                        raise
                failures += 1
                feed.closed.wait(pause)

        feed.add(batches())
        return feed


def streaming(
    method: Callable[Concatenate[Any, Arguments], Reader[Out]],
) -> Callable[Concatenate[Any, Arguments], AsyncReader[Out]]:
    """Makes the asyncio twin of a method that gives a reader, for a class that has `_blocking`."""

    @functools.wraps(method)
    def twin(self: Any, /, *args: Arguments.args, **keywords: Arguments.kwargs) -> AsyncReader[Out]:
        return method(self._blocking, *args, **keywords)._for_asyncio()

    return twin


def _request(service: str, name: str, fields: Fields) -> object:
    pool: Any = descriptor_pool.Default()
    descriptor = pool.FindServiceByName(f"seriatim.v1.{service}").methods_by_name[name].input_type
    request = message_factory.GetMessageClass(descriptor)(**wire_fields(descriptor, fields))
    refuse_contradictions(request)
    return request
