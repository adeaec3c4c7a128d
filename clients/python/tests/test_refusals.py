"""What the client refuses, and what that means for the sends and tasks around it."""

import asyncio
import logging
import queue
import threading
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

import pydantic
import pytest
from conftest import WAIT, Held, failure, lose, refuse

from seriatim import AsyncClient, Position, Producer, SendsLostError, SeriatimError, Timer, Worker, _awaiting
from seriatim._codecs import codec_for
from seriatim._sending.futures import ThreadFuture
from seriatim._transport import link
from seriatim._working import dispatcher
from seriatim.v1 import work_pb2 as api


def add_call(producer, **options):
    call = producer._make("t", "g", ["call"], {"id": "1", **options}, ThreadFuture())
    call.subscription, call.halts = "s", False
    producer._add_awaited(call)
    return call


@pytest.fixture
def producer(client):
    return Producer(client)


def test_no_send_overtakes_a_withdrawn_call(node, producer):
    with producer._pipeline._lock:
        ahead, call, behind = producer.submit("t", "g", "a"), add_call(producer), producer.submit("t", "g", "b")
        assert producer._pipeline.withdraw(call).outcome == "not-applied"
    assert failure(behind) == ("EARLIER_FAILED", "not-applied")
    assert (ahead.result(WAIT)[0].sequence, producer.send("t", "g", "c")[0].sequence) == (1, 2)


@pytest.mark.parametrize("is_stored", [True, False])
def test_a_send_waits_for_the_fate_of_a_call_in_flight(node, producer, is_stored):
    arrived, release = threading.Event(), threading.Event()
    node.before.append(lambda context: (arrived.set(), release.wait(WAIT), is_stored or refuse(context, "OVERLOADED")))
    call, behind = add_call(producer), producer.submit("t", "g", "b")
    assert arrived.wait(WAIT)
    assert producer._pipeline.withdraw(call).outcome == "unknown"
    release.set()
    error = behind.exception(WAIT)
    assert (error and error.code, node.stored["g"]) == (
        (None, [b"call", b"b"]) if is_stored else ("EARLIER_FAILED", [])
    )


def test_the_timeout_of_a_later_send_leaves_a_call_alone(producer):
    with producer._pipeline._lock:
        call, behind = add_call(producer), producer.submit("t", "g", "b")
        list(producer._pipeline._groups.pending)[1].deadline = 0
        producer._pipeline._groups.expire()
    assert failure(behind) == ("DEADLINE", "not-applied")
    assert call.future.result(WAIT)[0].sequence == 1


@pytest.mark.parametrize(("value", "options"), [(5, {}), ("x" * (2 << 20), {}), ("b", {"id": ""})], ids=range(3))
def test_a_refusal_at_the_call_halts_the_group_of_a_named_producer(node, client, value, options):
    producer = Producer(client, name="importer")
    topic = client.topic("t", str, producer=producer)
    topic.enqueue("g", "a")
    with pytest.raises(SeriatimError):
        topic.enqueue("g", value, **options)
    with pytest.raises(SeriatimError, match=r"EARLIER_FAILED.*'g'.*positions"):
        topic.enqueue("g", "c")
    assert producer.positions("t", ["g"])[0].last_producer_sequence == 1
    assert topic.send("g", "b").sequence == 2


def test_an_independent_send_shares_no_run_with_ordered_ones_and_fails_alone(node, producer):
    with producer._pipeline._lock:
        _, bad, _, last = [
            producer.submit("t", "g", one, independent=one in ("bad", "b")) for one in ("a", "bad", "b", "c")
        ]
    assert (failure(bad), last.result(WAIT)[0].sequence) == (("INVALID_MESSAGE", "not-applied"), 3)
    assert [len(request.messages) for request in node.requests] == [1, 2, 1, 1, 1]
    assert producer.send("t", "g", "d")[0].sequence == 4


def test_independent_sends_pass_a_failure_and_a_halt(node, client, producer):
    with producer._pipeline._lock:
        bad, _, behind = [producer.submit("t", "g", one, independent=one == "a") for one in ("bad", "a", "b")]
    assert (failure(bad)[0], failure(behind)[0]) == ("INVALID_MESSAGE", "EARLIER_FAILED")
    topic = client.topic("t", producer=producer)
    topic.send("g", b"c", independent=True)
    assert node.stored["g"] == [b"a", b"c"]
    topic.set_timer("g", Timer("x", b"", after=1), independent=True)
    topic.cancel_timer("g", "x", independent=True)
    with pytest.raises(SeriatimError, match="halted"):
        topic.send("g", b"d")
    assert producer._pipeline._groups.free_bytes == 64 << 20


@pytest.mark.parametrize("independent", [True, False])
@pytest.mark.parametrize("end", ["withdrawn", "expired", "withdrawn in flight", "expired in flight"])
def test_the_end_of_a_call_fails_a_send_only_if_both_are_ordered(node, producer, independent, end):
    pipeline, arrived, release = producer._pipeline, threading.Event(), threading.Event()
    node.before.append(lambda context: (arrived.set(), release.wait(WAIT), refuse(context, "OVERLOADED")))
    call = add_call(producer, independent=independent) if "flight" in end else None
    assert not call or arrived.wait(WAIT)
    with pipeline._lock:
        call = call or add_call(producer, independent=independent)
        alone, ordered = producer.submit("t", "g", "a", independent=True), producer.submit("t", "g", "b")
        if "withdrawn" in end:
            pipeline.withdraw(call)
        else:
            call.deadline = 0
            pipeline._groups.expire()
    release.set()
    assert failure(call.future) == ("DEADLINE", "unknown" if "flight" in end else "not-applied")
    assert alone.result(WAIT)[0].sequence == 1
    error = ordered.exception(WAIT)
    assert (error and error.code) == (None if independent else "EARLIER_FAILED")


def test_no_send_reuses_the_sequence_of_an_independent_one_that_might_be_stored(node, producer):
    node.after.append(lose)
    node.before += [lambda _: None, lambda context: refuse(context, "PERMISSION_DENIED")]
    first, second = producer.submit("t", "g", "a", independent=True), producer.submit("t", "g", "b")
    assert (failure(first), second.result(WAIT)[0].sequence) == (("PERMISSION_DENIED", "unknown"), 2)


@pytest.mark.parametrize(
    ("value", "options"), [(5, {}), ("x" * (2 << 20), {}), ("b", {"id": ""}), ("bad", {})], ids=range(4)
)
def test_an_independent_send_halts_no_group_of_a_named_producer(client, value, options):
    topic = client.topic("t", str, producer=Producer(client, name="importer"))
    with pytest.raises(SeriatimError):
        topic.send("g", value, independent=True, **options)
    assert topic.send("g", "a").sequence == 1


@pytest.mark.parametrize("is_status", [True, False])
def test_only_the_send_with_a_reused_id_gets_the_first_receipt(node, producer, is_status):
    node.refused["g"] = "ID_REUSED"
    if is_status:
        node.before.append(lambda context: refuse(context, "ID_REUSED", first_receipt="1:2:3:4"))
    with producer._pipeline._lock:
        reused, behind = producer.submit("t", "g", "a", id="key"), producer.submit("t", "g", "b")
    assert reused.exception(WAIT).first_receipt.to_text() == "1:2:3:4:g"
    assert behind.exception(WAIT).first_receipt is None


def test_each_reused_id_gets_its_first_receipt_if_the_node_names_no_run(node, producer):
    node.refused.update(g="ID_REUSED", h="ID_REUSED")
    node.before.append(lambda context: refuse(context, "ID_REUSED"))
    with producer._pipeline._lock:
        reused = [producer.submit("t", group, "a", id="key") for group in "gh"]
    assert [one.exception(WAIT).first_receipt.to_text() for one in reused] == ["1:2:3:4:g", "1:2:3:4:h"]


def test_a_flush_gives_no_first_receipt(node, producer):
    node.refused["g"] = "ID_REUSED"
    reused = producer.submit("t", "g", "a", id="key", independent=True)
    with pytest.raises(SendsLostError) as caught:
        producer.flush()
    first = caught.value.first
    assert (first.code, first.id, first.first_receipt) == ("ID_REUSED", "key", None)
    assert reused.exception(WAIT).first_receipt.to_text() == "1:2:3:4:g"


@dataclass
class Order:
    cents: int


@pytest.mark.parametrize(
    ("kind", "value", "options", "builtin", "text"),
    [
        (bytes, 5, {}, TypeError, "a value must be bytes or str, not int"),
        (bytes, b"", {"key": 5}, TypeError, "`key` must be"),
        (bytes, b"", {"headers": {"a": 1}}, TypeError, "a header's value must be"),
        (bytes, b"", {"kye": ""}, TypeError, "kye"),
        (Order, {"cents": 1}, {}, TypeError, "expected Order, not dict"),
        (Order, None, {}, ValueError, "expected Order, not NoneType"),
    ],
)
def test_bad_input_is_a_seriatim_error_and_the_usual_builtin(client, kind, value, options, builtin, text):
    with pytest.raises(builtin, match=text) as caught:
        client.topic("t", kind).send("g", value, **options)
    assert isinstance(caught.value, SeriatimError)


class Measured(pydantic.BaseModel):
    size: float | None = None
    more: Any = None


@pytest.mark.parametrize("kind", [Measured, Measured | None])
@pytest.mark.parametrize("value", [Measured(size=float("inf")), Measured(more={"a": [float("nan")]})])
def test_a_model_must_have_finite_numbers(kind, value):
    codec = codec_for(kind)
    assert codec.decode(codec.encode(Measured(size=1))) == Measured(size=1)
    with pytest.raises(ValueError, match="JSON"):
        codec.encode(value)


@pytest.mark.parametrize(
    "call",
    [
        lambda topic: topic.create(retention=timedelta(milliseconds=999)),
        lambda topic: topic.alter(id_window=timedelta(microseconds=30)),
        lambda topic: topic.set_timer("g", Timer("a", b"", after=0.0009)),
        lambda topic: topic.subscription("s").worker(print, task_timeout=0.0004),
        lambda topic: topic.subscription("s").call("g", b"", timeout=0.0004),
    ],
)
def test_refuses_a_duration_whose_unit_is_probably_wrong(client, call):
    with pytest.raises(SeriatimError, match=r"INVALID_ARGUMENT.*unit"):
        call(client.topic("t"))


def test_a_read_takes_the_text_of_a_position(node, client):
    node.scripts.put([])
    assert list(client.topic("t").read("g", after=str(Position(1, 17)))) == []
    assert node.asked.get().position == "1:17"
    with pytest.raises(ValueError, match="a position looks like"):
        Position.parse("junk")


def test_an_awaited_call_waits_for_a_thread_only_within_its_limits(node, monkeypatch):
    async def main():
        async with AsyncClient(node.address) as client:
            arrived, release = node.hold()
            first = asyncio.create_task(client.admin.delete_topic("t"))
            assert await asyncio.to_thread(arrived.wait, WAIT)
            with pytest.raises(SeriatimError, match="DEADLINE") as caught:
                await client.admin.delete_topic("t", timeout=0.001)
            assert caught.value.outcome == "not-applied"
            with pytest.raises(SeriatimError, match="BUFFER_FULL"):
                await client.admin.list_topics()
            release.set()
            await first

    monkeypatch.setattr(link, "AWAITED_CALLS_MAX", 1)
    monkeypatch.setattr(_awaiting, "WAITING_CALLS_MAX", 1, raising=False)
    asyncio.run(main())


def test_a_worker_without_steps_gives_a_step_back_and_ends(node, client, start):
    handled = []
    ended = start(client.topic("t").subscription("s").worker(handled.append).run)
    stream = node.stream()
    stream.status()
    stream.give(1, "g", b"a", can_park=True)
    assert stream.result() == api.TaskResult(task=1, outcome=api.TASK_OUTCOME_NOT_STARTED)
    assert stream.next().stop
    stream.end()
    assert (ended.exception(WAIT).code, handled) == ("INVALID_SUBSCRIPTION", [])


@pytest.mark.parametrize(("timeout", "why"), [(0, "its lease is lost"), (1e-6, "its time limit is over")])
def test_warns_of_a_lost_task_and_again_if_its_handler_goes_on(node, client, start, monkeypatch, timeout, why):
    lines, held = queue.Queue(), Held()
    monkeypatch.setattr(logging.getLogger("seriatim"), "warning", lambda text, *values: lines.put(text % values))
    monkeypatch.setattr(dispatcher, "CANCELLED_SECONDS_MAX", 0, raising=False)
    worker = Worker(client, "t", "s", held)
    worker.task_timeout = timeout  # The constructor refuses a limit that is over at once.
    start(worker.run)
    stream = node.stream()
    stream.give(1, "g", b"a")
    _, release = held.next()
    stream.responses.put(api.WorkResponse(lost_tasks=[1]))
    assert lines.get(timeout=WAIT) == f"the worker of t/s cancels the handler of group 'g': {why}"
    assert "group 'g' has not returned" in lines.get(timeout=WAIT)
    release.set()
