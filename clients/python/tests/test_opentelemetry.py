import asyncio
import contextvars

import pytest
from conftest import WAIT
from opentelemetry import context, trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

from seriatim import Client, Message, SeriatimError, Task
from seriatim.opentelemetry import OpenTelemetry, context_of
from seriatim.v1 import subscription_pb2, work_pb2
from seriatim.v1.message_pb2 import Effects


@pytest.fixture
def spans():
    return InMemorySpanExporter()


@pytest.fixture
def client(node, spans):
    provider = TracerProvider()
    provider.add_span_processor(SimpleSpanProcessor(spans))
    with Client(node.address, tracing=OpenTelemetry(provider)) as client:
        yield client


@pytest.mark.parametrize("is_async", [False, True])
def test_one_trace_leads_from_a_call_through_the_step_to_its_emit(node, client, spans, start, is_async):
    topic, active, ids = client.topic("t"), [], []
    node.scripts.put([subscription_pb2.AwaitRepliesResponse(places=[0], answers=[{}])])
    topic.subscription("s").call("g", b"a")

    def handle(step):
        active.append(trace.get_current_span().get_span_context())
        ids.append(step.message.message_id)
        step.emit(topic, "h", b"b")

    async def handle_async(step):
        handle(step)

    start(asyncio.run, topic.subscription("s").worker(handle_async if is_async else handle).run_async())
    stream = node.stream()
    task = work_pb2.Task(
        id=1, group="g", messages=node.requests[0].messages, sequences=[1], offsets=[4], timestamps_ms=[1]
    )
    stream.responses.put(work_pb2.WorkResponse(tasks=[task]))
    [header] = stream.result().effects.emits[0].message.headers
    send, call, process = spans.get_finished_spans()
    assert [one.name for one in (call, send, process)] == ["call t", "send t", "process t"]
    assert [send.parent.span_id, process.parent.span_id] == [call.context.span_id, send.context.span_id]
    assert active == [process.context]
    assert f"{process.context.span_id:016x}".encode() in header.value
    assert process.attributes["messaging.system"] == "seriatim"
    assert process.attributes["messaging.seriatim.message.offset"] == 4
    assert [process.attributes["messaging.message.id"]] == ids
    assert "messaging.message.id" not in send.attributes


def test_a_message_keeps_its_own_context_and_a_failure_marks_the_span(node, client, spans):
    own, node.refused["g"] = f"00-{'a1' * 16}-{'b2' * 8}-01", "TOO_MANY_GROUPS"
    with pytest.raises(SeriatimError):
        client.topic("t").send("g", b"a", headers={"traceparent": own})
    [span] = spans.get_finished_spans()
    assert [header.value for header in node.requests[0].messages[0].headers] == [own.encode()]
    assert (span.kind.name, len(span.links), span.attributes["error.type"]) == ("CLIENT", 1, "TOO_MANY_GROUPS")


def test_a_batch_has_one_span_with_a_link_for_each_message(node, client, spans, start):
    start(client.topic("t").subscription("s").run_batch, lambda _batch: None)
    message = {"headers": [{"name": "traceparent", "value": f"00-{'a1' * 16}-{'b2' * 8}-01".encode()}]}
    place = {"sequences": [1], "offsets": [4], "timestamps_ms": [1]}
    parts = [work_pb2.Task(group=group, messages=[message], **place) for group in "ab"]
    stream = node.stream()
    stream.responses.put(work_pb2.WorkResponse(tasks=[work_pb2.Task(id=1, parts=parts)]))
    assert stream.result().outcome == work_pb2.TASK_OUTCOME_DONE
    [span] = spans.get_finished_spans()
    assert (len(span.links), span.attributes["messaging.batch.message_count"]) == (2, 2)
    assert "messaging.destination.partition.id" not in span.attributes


def test_the_package_imports_no_optional_library(program):
    child = program("import seriatim.testing; print({'opentelemetry', 'pydantic', 'pytest'} & sys.modules.keys())")
    assert child.communicate(timeout=WAIT)[0] == b"set()\n"


TRACE = {"traceparent": f"00-{'a1' * 16}-{'b2' * 8}-01", "baggage": "k=" + "v" * 1000}
FITTING = [(1500, ["baggage", "traceparent"]), (500, ["traceparent"]), (60, [])]


@pytest.mark.parametrize(("free_bytes", "names"), FITTING)
def test_a_send_gets_only_the_headers_that_fit(node, client, free_bytes, names):
    topic = client.topic("t")
    topic.send("g", b"")  # The client learns the node's limits.
    token = context.attach(context_of(TRACE))
    try:
        topic.send("g", bytes(client._link.limits.message_bytes_max - free_bytes))
    finally:
        context.detach(token)
    assert sorted(header.name for header in node.requests[-1].messages[0].headers) == names


def traced_effects(**effects):
    task = Task("g", [Message(b"", 1, headers=TRACE)], effects=Effects(**effects))
    contextvars.Context().run(OpenTelemetry(TracerProvider()).start_process, "t", "s", task)(None)
    return task.effects


@pytest.mark.parametrize(("free_bytes", "names"), FITTING)
def test_an_emit_and_a_timer_get_only_the_headers_that_fit(free_bytes, names):
    emit, timer = ({"message": {"value": bytes(limit - free_bytes)}} for limit in (1 << 20, 2 << 10))
    effects = traced_effects(emits=[emit], timers=[timer])
    for one in (*effects.emits, *effects.timers):
        assert sorted(header.name for header in one.message.headers) == names


@pytest.mark.parametrize(
    ("kind", "count", "size", "limit"), [("emits", 64, 32_000, 2 << 20), ("timers", 200, 1, 128 << 10)]
)
def test_the_headers_of_a_step_fit_together(kind, count, size, limit):
    effects = traced_effects(**{kind: [{"message": {"value": bytes(size)}}] * count})
    assert 0.9 * limit < sum(one.message.ByteSize() for one in getattr(effects, kind)) <= limit
