"""Spans and metrics for OpenTelemetry. It needs the extra `seriatim[opentelemetry]`.

The names follow the messaging conventions, and are the same as in the TypeScript SDK.
"""

import contextlib
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Literal

from opentelemetry import context, metrics, propagate, trace
from opentelemetry.context import Context
from opentelemetry.trace import Link, SpanKind, StatusCode

from ._errors import Postpone, SeriatimError
from ._receipt import Receipt
from ._task import Task
from ._trace_headers import add_to_effects
from ._wire import HEADERS_MAX
from ._working.outcomes import signal_in
from .v1.message_pb2 import Effects

__all__ = ["OpenTelemetry", "context_of"]

_SCOPE = "seriatim"
_TYPES = {"send": "send", "call": "send", "reply": "receive", "process": "process"}
_BOUNDARIES = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10]
_Attributes = dict[str, str | int]


def context_of(headers: Mapping[str, str]) -> Context:
    """Gives the context in which a message was sent, for your own span around a read message."""
    return propagate.extract(headers, Context())


class OpenTelemetry:
    """Give it to a client as `tracing`. Without arguments, it uses the global providers."""

    def __init__(
        self, tracer_provider: trace.TracerProvider | None = None, meter_provider: metrics.MeterProvider | None = None
    ):
        self._tracer = trace.get_tracer(_SCOPE, tracer_provider=tracer_provider)
        meter = metrics.get_meter(_SCOPE, meter_provider=meter_provider)
        self._sent = meter.create_counter(
            "messaging.client.sent.messages", "{message}", "Messages that the application tried to send"
        )
        self._consumed = meter.create_counter(
            "messaging.client.consumed.messages", "{message}", "Messages that the application got"
        )
        self._operation_seconds = meter.create_histogram(
            "messaging.client.operation.duration",
            "s",
            "Time of a send or a call",
            explicit_bucket_boundaries_advisory=_BOUNDARIES,
        )
        self._process_seconds = meter.create_histogram(
            "messaging.process.duration", "s", "Time of a handler", explicit_bucket_boundaries_advisory=_BOUNDARIES
        )

    def start_send(
        self, topic: str, group: str, count: int, headers: Mapping[str, str]
    ) -> tuple[Mapping[str, str], Callable[[list[Receipt] | BaseException], None]]:
        """Makes the send's span the creation context of its messages, unless they have one."""
        links = _links_to(headers)
        operation = _Operation("send", topic)
        kind = SpanKind.CLIENT if links else SpanKind.PRODUCER
        span = operation.start(self._tracer, kind, None, _facts(group, count), links)

        def end(result: list[Receipt] | BaseException) -> None:
            error = result if isinstance(result, BaseException) else None
            if isinstance(result, list):
                span.set_attributes(_place(result[0].partition, result[0].offset, result[0].sequence, count))
            self._sent.add(count, operation.attributes | _error_type(error))
            operation.end(span, self._operation_seconds, error)

        added = {} if links else _headers_for(trace.set_span_in_context(span))
        return (added | dict(headers) if len(added) + len(headers) <= HEADERS_MAX else headers), end

    def start_process(self, topic: str, subscription: str, task: Task) -> Callable[[BaseException | None], None]:
        """Makes the handler run in a span. That of several messages has links, and no parent."""
        first, count = task.messages[0], len(task.messages)
        facts = _facts(task.group, count) | _place(task.partition, first.offset, task.group and first.sequence, count)
        if len(task._parts) > 1:  # A batch of several groups has no one place.
            facts = _facts("", count)
        if count == 1:
            facts["messaging.seriatim.message.attempt"] = task.attempt
        # A message that a test has built has no id.
        if count == 1 and (message_id := getattr(first, "message_id", None)):
            facts["messaging.message.id"] = message_id
        parent = context_of(first.headers) if count == 1 else Context()
        links = [link for message in task.messages for link in _links_to(message.headers)]
        operation = _Operation("process", topic, subscription)
        span = operation.start(self._tracer, SpanKind.CONSUMER, parent, facts, links)
        inside = trace.set_span_in_context(span, parent)
        context.attach(inside)  # The handler's context is a copy, which nobody uses afterwards.
        self._consumed.add(count, operation.attributes)

        def end(error: BaseException | None) -> None:
            if error is None and isinstance(effects := vars(task).get("effects"), Effects):
                add_to_effects(effects, _headers_for(inside), _links_to)
            is_postponed = error is not None and isinstance(signal_in(error), Postpone)
            operation.end(span, self._process_seconds, None if is_postponed else error)

        return end

    @contextlib.contextmanager
    def calling(self, name: Literal["call", "reply"], topic: str, subscription: str) -> Iterator[None]:
        """The span of a call contains its send, and so the step."""
        operation, error = _Operation(name, topic, subscription), None
        span = operation.start(self._tracer, SpanKind.CLIENT, None, {}, [])
        token = context.attach(trace.set_span_in_context(span))
        try:
            yield
        except BaseException as raised:
            error = raised
            raise
        finally:
            context.detach(token)
            operation.end(span, self._operation_seconds, error)


class _Operation:
    def __init__(self, name: str, topic: str, subscription: str = ""):
        self._name = f"{name} {topic}"
        self._began = time.monotonic()
        # Metrics get only these, because they have few different values.
        self.attributes: _Attributes = {
            "messaging.system": "seriatim",
            "messaging.system.name": "seriatim",
            "messaging.operation.name": name,
            "messaging.operation.type": _TYPES[name],
            "messaging.destination.name": topic,
        }
        if subscription:
            self.attributes["messaging.destination.subscription.name"] = subscription

    def start(
        self, tracer: trace.Tracer, kind: SpanKind, parent: Context | None, facts: _Attributes, links: Sequence[Link]
    ) -> trace.Span:
        return tracer.start_span(self._name, parent, kind, self.attributes | facts, links)

    def end(self, span: trace.Span, seconds: metrics.Histogram, error: BaseException | None) -> None:
        seconds.record(time.monotonic() - self._began, self.attributes | _error_type(error))
        if error is not None:
            span.set_attributes(_error_type(error))
            span.set_status(StatusCode.ERROR, str(error))
            span.record_exception(error)
        span.end()


def _facts(group: str, count: int) -> _Attributes:
    facts: _Attributes = {"messaging.seriatim.message.group": group} if group else {}
    return facts | {"messaging.batch.message_count": count} if count > 1 else facts


def _place(partition: int, offset: int, sequence: int | str, count: int) -> _Attributes:
    place: _Attributes = {"messaging.destination.partition.id": str(partition)}
    if count == 1:
        place["messaging.seriatim.message.offset"] = offset
    if count == 1 and sequence:
        place["messaging.seriatim.message.sequence"] = sequence
    return place


def _error_type(error: BaseException | None) -> _Attributes:
    if error is None:
        return {}
    return {"error.type": error.code if isinstance(error, SeriatimError) else type(error).__name__}


def _links_to(headers: Mapping[str, str]) -> list[Link]:
    target = trace.get_current_span(context_of(headers)).get_span_context()
    return [Link(target)] if target.is_valid else []


def _headers_for(inside: Context) -> dict[str, str]:
    headers: dict[str, str] = {}
    propagate.inject(headers, inside)
    return headers
