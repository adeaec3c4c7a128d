import asyncio

import pytest
from conftest import WAIT
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

from seriatim import Client, SeriatimError
from seriatim.opentelemetry import OpenTelemetry
from seriatim.v1 import subscription_pb2, work_pb2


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
    node.feature_level, topic, active = 9, client.topic("t"), []
    node.scripts.put([subscription_pb2.AwaitRepliesResponse(places=[0], answers=[{}])])
    topic.subscription("s").call("g", b"a")

    def handle(step):
        active.append(trace.get_current_span().get_span_context())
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
    assert (process.attributes["messaging.message.id"], process.attributes["messaging.system"]) == ("0:4", "seriatim")


def test_a_message_keeps_its_own_context_and_a_failure_marks_the_span(node, client, spans):
    own, node.refused["g"] = f"00-{'a1' * 16}-{'b2' * 8}-01", "TOO_MANY_GROUPS"
    with pytest.raises(SeriatimError):
        client.topic("t").send("g", b"a", headers={"traceparent": own})
    [span] = spans.get_finished_spans()
    assert [header.value for header in node.requests[0].messages[0].headers] == [own.encode()]
    assert (span.kind.name, len(span.links), span.attributes["error.type"]) == ("CLIENT", 1, "TOO_MANY_GROUPS")


def test_the_package_imports_no_optional_library(program):
    child = program("import seriatim.testing; print({'opentelemetry', 'pydantic', 'pytest'} & sys.modules.keys())")
    assert child.communicate(timeout=WAIT)[0] == b"set()\n"
