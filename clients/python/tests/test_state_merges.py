"""The call MergeStates, on a node whose answers the test scripts."""

import asyncio
import threading
from dataclasses import dataclass

import grpc
import pytest
from conftest import WAIT, refuse

from seriatim import SeriatimError
from seriatim._state_merges import CALLS_MAX
from seriatim.v1 import work_pb2 as api
from seriatim.v1.subscription_pb2 import StateMerge

both_styles = pytest.mark.parametrize("is_async", [False, True])
WITH_UNKNOWN = b'{"limit":1,"x":1}'


@dataclass
class Card:
    limit: int


@pytest.fixture
def work(node, client, start):
    def raise_limit(step):
        step.set_state(Card(step.state.limit + 1))

    async def raise_limit_async(step):
        raise_limit(step)

    def begin(is_async, **options):
        steps = client.topic("t").subscription("s", state=Card)
        worker = steps.worker(raise_limit_async if is_async else raise_limit, **options)
        start(lambda: asyncio.run(worker.run_async()) if is_async else worker.run())
        return node.stream()

    return begin


def lack_method(context):
    context.abort(grpc.StatusCode.UNIMPLEMENTED, "no such method")


@both_styles
@pytest.mark.parametrize(
    ("fault", "code"), [(lack_method, "UNSUPPORTED"), (lambda context: refuse(context, "INTERNAL"), "INTERNAL")]
)
def test_a_failed_call_only_postpones_the_step(node, work, is_async, fault, code, caplog):
    stream = work(is_async)
    node.before += [fault] * 100
    stream.give(1, "g", b"", state=WITH_UNKNOWN, can_park=True)
    result = stream.result()
    assert (result.outcome, result.postpone_ms, result.keeps_failures) == (api.TASK_OUTCOME_POSTPONED, 1000, True)
    assert not result.HasField("effects")
    assert code in result.reason
    assert f"{code}: a node must merge" in caplog.text


@both_styles
def test_a_step_that_has_nothing_to_keep_passes_one_that_waits_for_its_merge(node, work, is_async):
    stream = work(is_async)
    arrived, release = node.hold()
    stream.give(1, "g", b"", state=WITH_UNKNOWN, can_park=True)
    assert arrived.wait(WAIT)
    stream.give(2, "h", b"", state=b'{"limit":5}', can_park=True)
    assert stream.result().effects.state == b'{"limit":6}'
    release.set()
    assert stream.result().effects.state == b'{"limit":2}'
    assert node.merges == [[StateMerge(stored=WITH_UNKNOWN, read=b'{"limit":1}', state=b'{"limit":2}')]]


@both_styles
def test_a_lost_task_stops_waiting_for_its_merge(node, work, is_async):
    stream = work(is_async)
    arrived, release = node.hold()
    stream.give(1, "g", b"", state=WITH_UNKNOWN, can_park=True)
    assert arrived.wait(WAIT)
    stream.responses.put(api.WorkResponse(lost_tasks=[1]))
    result = stream.result()
    release.set()
    assert result.outcome == api.TASK_OUTCOME_POSTPONED
    assert "cancelled" in result.reason


@both_styles
def test_a_slow_call_does_not_use_up_the_time_of_its_task(node, work, is_async):
    stream = work(is_async, task_timeout=0.05)
    _, release = node.hold()
    stream.give(1, "g", b"", state=WITH_UNKNOWN, can_park=True)
    result = stream.result()
    release.set()
    assert result.outcome == api.TASK_OUTCOME_POSTPONED
    assert "the task's time" in result.reason


@pytest.mark.parametrize(("size", "count", "batches"), [(10, 300, [44, 256]), (100 << 10, 7, [2, 5])])
def test_waiting_merges_share_calls_within_the_limits(node, client, size, count, batches):
    releases: list[threading.Event] = []
    for _ in range(CALLS_MAX):
        arrived, release = node.hold()
        client._merges.submit(StateMerge())
        assert arrived.wait(WAIT)
        releases.append(release)
    states = [b"%d" % number for number in range(count)]
    futures = [client._merges.submit(StateMerge(read=bytes(size), state=state)) for state in states]
    assert len(node.merges) == CALLS_MAX
    for release in releases:
        release.set()
    assert [future.result(WAIT).state for future in futures] == states
    assert sorted(map(len, node.merges[CALLS_MAX:])) == batches


def test_a_correction_repairs_a_damaged_state_but_guesses_nothing_else(node, client):
    cards = client.topic("t").subscription("s", state=Card)
    node.states["g"] = "RECORDS_DAMAGED"
    cards.set_state("g", Card(2))
    assert node.states["g"] == b'{"limit":2}'
    node.before.append(lack_method)
    for before, code in ((WITH_UNKNOWN, "UNSUPPORTED"), ("INVALID_GROUP", "INVALID_GROUP")):
        node.states["g"] = before
        with pytest.raises(SeriatimError, match=code):
            cards.set_state("g", Card(2))
        assert node.states["g"] == before
