import asyncio
import pickle
from concurrent.futures import Future
from datetime import UTC, datetime, timedelta

import pytest
from conftest import WAIT, failure, lose, refuse

from seriatim import CancelTimer, ErrorCode, GroupPosition, Producer, Receipt, SeriatimError, Timer
from seriatim._sending import pipeline


def test_enqueue_waits_for_space_and_keeps_the_order_of_its_callers(node, client):
    async def main():
        producer, (arrived, release) = Producer(client, buffer_bytes_max=1000), node.hold()
        await producer.enqueue_async("t", "g", "a")
        assert await asyncio.to_thread(arrived.wait, WAIT)
        waiting = [asyncio.create_task(producer.enqueue_async("t", "g", value)) for value in "bc"]
        await asyncio.sleep(0)
        assert not any(task.done() for task in waiting)
        release.set()
        await asyncio.gather(*waiting)
        await producer.flush_async()

    asyncio.run(main())
    assert node.stored["g"] == [b"a", b"b", b"c"]


def test_a_loop_never_fills_the_buffer_even_with_a_send_that_is_larger(node, client):
    producer, values = Producer(client, buffer_bytes_max=2000), [b"a"] * 50 + [bytes(5000), b"b"]
    for value in values:
        producer.enqueue("t", "g", value)
        assert producer._pipeline._groups.free_bytes >= 0
    producer.flush()
    assert node.stored["g"] == values


def test_sends_with_a_run_of_their_own_wait_sooner(node, client, monkeypatch):
    monkeypatch.setattr(pipeline, "GROUP_RUNS_MAX", 2)
    producer = Producer(client)
    for number in range(20):
        producer.enqueue("t", "g", "a", expected_sequence=number)
        assert len(producer._pipeline._groups.pending) <= 2


def test_enqueue_does_not_wait_in_a_callback(node, client):
    producer, (_, release), outcome = Producer(client, buffer_bytes_max=1000), node.hold(), Future[str]()

    def callback(_):
        try:
            producer.enqueue("t", "g", bytes(5000))
        except SeriatimError as error:
            outcome.set_result(error.code)

    producer.enqueue("t", "g", "a").add_done_callback(callback)
    release.set()
    assert outcome.result(WAIT) == ErrorCode.BUFFER_FULL


def test_a_repeated_id_uses_no_producer_sequence(node, client):
    topic = client.topic("t")
    receipts = [topic.send("g", b"a", id="x"), topic.send("g", b"a", id="x"), topic.send("g", b"b")]
    assert [(one.sequence, one.duplicate) for one in receipts] == [(1, False), (1, True), (2, False)]
    assert [(request.producer_id, *request.run_sequences) for request in node.requests] == [(1, 1), (1, 2), (1, 2)]


@pytest.mark.parametrize("code", ["ID_REUSED", "TOO_MANY_IDS"])
def test_a_refused_id_does_not_halt_its_group(node, client, code):
    node.refused["g"] = code
    assert failure(client.topic("t").enqueue("g", b"a", id="x")) == (code, "not-applied")
    assert len(node.requests) == 1
    node.refused.clear()
    assert client.topic("t").send("g", b"b").sequence == 1


def test_a_receipt_is_still_a_tuple_of_three():
    receipt = pickle.loads(pickle.dumps(Receipt(1, 2, 3, group="g", route_epoch=4)))
    assert (receipt, receipt.group, receipt.route_epoch) == ((1, 2, 3), "g", 4)
    assert repr(receipt) == "Receipt(partition=1, offset=2, sequence=3)"


def test_a_retry_gives_its_age(node, client):
    node.before.append(lose)
    assert client.topic("t").send("g", b"a").sequence == 1
    first, retry = node.requests
    assert (list(first.run_ages_ms), retry.run_ages_ms[0] > 0, list(retry.run_expected_sequences)) == ([], True, [0])


def test_only_the_run_that_the_node_names_fails_and_the_others_stay_together(node, client):
    producer = Producer(client)
    node.before.append(lambda context: refuse(context, "MESSAGE_TOO_LARGE", run="1"))
    with producer._pipeline._lock:
        futures = [producer.submit("t", group, "a") for group in "fgh"]
    assert failure(futures[1]) == ("MESSAGE_TOO_LARGE", "not-applied")
    producer.flush()
    assert [[one.message_group for one in request.messages] for request in node.requests] == [[*"fgh"], [*"fh"]]


def test_retries_an_unknown_code_if_the_node_says_so(node, client):
    node.before.append(lambda context: refuse(context, "OF_A_LATER_RELEASE", retry="yes"))
    assert client.topic("t").send("g", b"a").sequence == 1


def test_timers_take_python_times(node, client):
    at = datetime(2030, 1, 1, tzinfo=UTC)
    timers = [Timer("a", 1, after=timedelta(minutes=1)), Timer("b", 2, at=at), Timer("c", 3, after=-5)]
    client.topic("t", int).send("g", 0, timers=[*timers, CancelTimer("d")])
    changes = [(one.after_ms, one.at_ms, one.message.value, one.cancel) for one in node.requests[0].timers]
    assert changes == [
        (60_000, 0, b"1", False),
        (0, 1893456000000, b"2", False),
        (0, 0, b"3", False),
        (0, 0, b"", True),
    ]


@pytest.mark.parametrize("timer", [Timer("a", b""), Timer("", b"", after=1), Timer("a", b"", at=datetime(2030, 1, 1))])
def test_refuses_a_wrong_timer_at_the_call(node, client, timer):
    with pytest.raises(SeriatimError, match="INVALID_"):
        client.topic("t").set_timer("g", timer)
    assert node.requests == []


def test_a_named_producer_continues_after_its_last_sequence_and_fences_each_topic(node, client):
    node.last[77, "g"] = 4
    producer = Producer(client, name="importer")
    assert producer.positions("t", ["g"]) == [GroupPosition("g", 4, 0)]
    producer.send("u", "g", "a")
    asked = [(one.topic, one.epoch, list(one.groups)) for one in node.asked.queue]
    assert asked == [("t", 0, []), ("t", 0, []), ("t", 5, ["g"]), ("u", 5, []), ("u", 5, ["g"])]
    assert (node.requests[0].producer_epoch, list(node.requests[0].run_sequences)) == (5, [5])


def test_a_named_producer_fails_only_the_group_that_has_evicted_it(node, client):
    producer = Producer(client, name="importer")
    with producer._pipeline._lock:
        evicted, other = producer.submit("t", "evicted", "a"), producer.submit("t", "g", "a")
    assert (failure(evicted), other.result(WAIT)[0].sequence) == (("WRITER_UNKNOWN", "not-applied"), 1)


def test_a_fenced_producer_sends_nothing_more(node, client):
    producer, node.refused["g"] = Producer(client, name="importer"), "PRODUCER_FENCED"
    assert [failure(producer.submit("t", group, "a"))[0] for group in "gh"] == ["PRODUCER_FENCED"] * 2
    assert len(node.requests) == 1
