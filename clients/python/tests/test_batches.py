"""What a worker does with batches. The node halves them, so the conformance run tests that."""

import asyncio
import threading

import pytest
from conftest import WAIT, Held

from seriatim import AsyncClient, InvalidArgumentError, Postpone, Reject
from seriatim.v1 import work_pb2 as api


def part(group, *values, number=1):
    """The number is its partition, its attempt and its route epoch."""
    places = dict.fromkeys(("sequences", "offsets", "timestamps_ms"), range(1, len(values) + 1))
    messages = [{"value": value} for value in values]
    return api.Task(
        group=group, messages=messages, partition=number, attempt=number, token={"route_epoch": number}, **places
    )


def give(stream, number, *parts):
    stream.responses.put(api.WorkResponse(tasks=[api.Task(id=number, parts=parts)]))


def numbers(client):
    return client.topic("t", int).subscription("s")


def test_each_message_has_its_own_place(node, client, start):
    start(numbers(client).run_batch, held := Held())
    stream = node.stream()
    assert (stream.opening.batch, stream.opening.concurrency, stream.status().takes_ahead) == (1000, 1, False)
    give(stream, 7, part("a", b"10", b"11"), part("b", b"20", number=2))
    batch, release = held.next()
    assert [(one.group, one.value, one.sequence, one.partition, one.attempt, one.token[1]) for one in batch] == [
        ("a", 10, 1, 1, 1, 1),
        ("a", 11, 2, 1, 1, 1),
        ("b", 20, 1, 2, 2, 2),
    ]
    release.set()
    assert stream.result() == api.TaskResult(task=7, outcome=api.TASK_OUTCOME_DONE)


def test_the_end_of_a_handler_is_about_the_whole_batch(node, client, start):
    ends, sizes = [None, ValueError(), Reject("no"), Postpone(1)], []

    def handle(batch):
        sizes.append(len(batch))
        return ends[batch[0].value]

    start(numbers(client).run_batch, handle)
    stream = node.stream()
    stream.status()
    for value, outcome in enumerate(["DONE", "FAILED", "REJECTED", "POSTPONED"]):
        data = b"%d" % value
        for parts in ([part("a", data, data)], [part("a", data), part("b", data)]):
            give(stream, 3, *parts)
            result = stream.result()
            assert (result.task, result.done_messages) == (3, 0)
            assert api.TaskOutcome.Name(result.outcome) == f"TASK_OUTCOME_{outcome}"
    give(stream, 4, part("a", b"0"), part("b", b"0", b'"no number"'))
    assert stream.result().outcome == api.TASK_OUTCOME_REJECTED
    stream.give(5, "a", b"0")  # A node of 0.2.0 sends no parts.
    assert stream.result().outcome == api.TASK_OUTCOME_DONE
    assert sizes == [2] * 8 + [1]


def test_a_batch_of_an_ended_stream_keeps_all_its_groups_and_settles_nothing(node, client, start):
    start(numbers(client).batch_worker(held := Held(), concurrency=3).run)
    first = node.stream()
    give(first, 1, part("a", b"1"), part("b", b"1"))
    old, release_old = held.next()
    first.end("SHUTTING_DOWN")
    assert old.cancelled.wait(WAIT)
    second = node.stream()
    give(second, 1, part("c", b"1"), part("b", b"1"))
    give(second, 2, part("d", b"1"), part("e", b"1"))
    other, release_other = held.next()
    second.heartbeat()
    assert (other[0].group, held.calls.empty()) == ("d", True)
    release_old.set()
    waited, release_waited = held.next()
    assert waited[0].group == "c"
    second.heartbeat()
    second.responses.put(api.WorkResponse(lost_tasks=[1]))
    assert waited.cancelled.wait(WAIT)
    assert not other.cancelled.is_set()
    release_other.set()
    release_waited.set()


def test_a_handler_that_catches_the_end_of_its_loop_acknowledges_nothing(node, start):
    began, ends = threading.Event(), threading.Event()

    async def handle(_batch):
        began.set()
        try:
            await asyncio.Event().wait()
        except asyncio.CancelledError:
            return

    async def main(client):
        running = asyncio.create_task(numbers(client).run_batch(handle, batch=5))
        await asyncio.to_thread(ends.wait, WAIT)
        return running

    client = AsyncClient(node.address)
    ended = start(asyncio.run, main(client))
    stream = node.stream()
    give(stream, 1, part("a", b"1"), part("b", b"1"))
    assert began.wait(WAIT)
    ends.set()
    results = [*stream.next().results, *stream.next().results]  # The other request is the stop.
    assert [one.outcome for one in results] == [api.TASK_OUTCOME_NOT_STARTED]
    stream.end()
    ended.result(WAIT)
    asyncio.run(client.close())


def test_refuses_steps_and_wrong_sizes(client):
    with pytest.raises(InvalidArgumentError, match="steps"):
        client.topic("t").subscription("s", state=bytes).run_batch(print)
    for options in ({"batch": 0}, {"batch": 10_001}, {"messages_per_task": 2}):
        with pytest.raises(InvalidArgumentError, match="`batch`"):
            numbers(client).run_batch(print, **options)


@pytest.mark.parametrize(("option", "hint"), [("compact", "a step's state"), ("filter", "an `if` in the handler")])
def test_gives_a_hint_for_compaction_and_filters(client, option, hint):
    topic, subscription = client.topic("t"), numbers(client)
    for call in (topic.create, topic.ensure, topic.alter, subscription.create, subscription.alter):
        with pytest.raises(TypeError, match=hint):
            call(**{option: True})
    for make in (subscription.worker, subscription.batch_worker):
        with pytest.raises(TypeError, match=hint):
            make(print, **{option: True})
