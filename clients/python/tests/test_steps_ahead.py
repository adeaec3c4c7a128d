"""A task with several steps."""

import asyncio
import math

import pytest
from conftest import Held

from seriatim import Worker
from seriatim._working import job
from seriatim.v1 import work_pb2 as api
from seriatim.v1.message_pb2 import Effects, Emit, Message, Reply, TimerChange

DONE, FAILED, NOT_STARTED = api.TASK_OUTCOME_DONE, api.TASK_OUTCOME_FAILED, api.TASK_OUTCOME_NOT_STARTED


@pytest.fixture(autouse=True)
def _unhurried(monkeypatch):
    monkeypatch.setattr(job, "AHEAD_SECONDS_MAX", math.inf)


def offer(node):
    stream = node.stream()
    stream.responses.put(api.WorkResponse(status={"gives_steps_ahead": True}))
    assert stream.next().takes_steps_ahead
    return stream


def results_of(stream, count):
    results = []
    while len(results) < count:
        results += stream.next().results
    return results


def test_asks_for_steps_ahead_only_if_the_node_offers_them(node, client, start):
    start(Worker(client, "t", "s", Held()).run)
    assert not node.stream().status().takes_steps_ahead


@pytest.mark.parametrize("is_async", [False, True])
def test_passes_the_state_on_until_a_step_fails(node, client, start, is_async):
    states = []

    def handle(task):
        states.append(task.state)
        changes = {b"set": Effects(state=b"new"), b"keep": Effects(), b"clear": Effects(clears_state=True)}
        task.effects = changes[task.messages[0].value]

    async def handle_async(task):
        handle(task)

    start(asyncio.run, Worker(client, "t", "s", handle_async if is_async else handle).run_async())
    stream = offer(node)
    stream.give(1, "g", b"set", b"keep", b"clear", b"fail", b"set", can_park=True, state=b"old")
    results = [(one.outcome, one.effects.state) for one in results_of(stream, 4)]
    assert results == [(DONE, b"new"), (DONE, b""), (DONE, b""), (FAILED, b"")]
    assert states == [b"old", b"new", b"new", b""]


def test_sends_a_result_while_the_next_step_runs(node, client, start):
    start(Worker(client, "t", "s", held := Held()).run)
    stream = offer(node)
    stream.give(1, "g", b"a", b"b", can_park=True)
    for _ in range(2):
        held.next()[1].set()
        assert stream.result().outcome == DONE


@pytest.mark.parametrize(
    ("effects", "outcome"),
    [
        (Effects(timers=[TimerChange(at_ms=11), TimerChange(after_ms=10), TimerChange(cancel=True)]), DONE),
        (Effects(timers=[TimerChange(after_ms=9)]), NOT_STARTED),
        (Effects(timers=[TimerChange(at_ms=10)]), NOT_STARTED),
        (Effects(state=bytes(65_537)), NOT_STARTED),
        (Effects(replies=[Reply(value=bytes(65_536))]), DONE),
        (Effects(replies=[Reply(value=bytes(65_537))]), NOT_STARTED),
        (Effects(timers=[TimerChange(at_ms=11, message=Message(value=bytes(2_048)))]), NOT_STARTED),
        (Effects(emits=[Emit(message=Message(value=bytes(1 << 20)))]), NOT_STARTED),
    ],
)
def test_stops_after_an_early_timer_or_large_effects(node, client, start, effects, outcome):
    start(Worker(client, "t", "s", lambda task: task.effects.CopyFrom(effects)).run)
    stream = offer(node)
    stream.give(1, "g", b"a", b"b", can_park=True, timer_horizon_ms=10)
    assert [one.outcome for one in results_of(stream, 2)] == [DONE, outcome]
