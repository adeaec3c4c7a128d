"""What a worker does after the node's first status."""

import asyncio
import contextvars
import math
import threading
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from datetime import timedelta

import pytest
from conftest import WAIT, Held

from seriatim import Postpone, Reject, SeriatimError, Worker, WorkerState, WorkerStatus
from seriatim._working import job, stream as streams
from seriatim.v1 import work_pb2 as api


@pytest.fixture(autouse=True)
def _unhurried(monkeypatch):
    monkeypatch.setattr(job, "AHEAD_SECONDS_MAX", math.inf)


def test_tells_its_slots_and_gives_back_what_it_cannot_start(node, client, start):
    start(Worker(client, "t", "s", held := Held(), concurrency=2, task_timeout=0.002).run)
    first = node.stream()
    first.give(1, "g", b"a")
    _, release = held.next()
    first.end("SHUTTING_DOWN")
    second = node.stream()
    assert [one.metadata["seriatim-worker-slots"] for one in (first, second)] == ["2", "1"]
    assert second.status().takes_ahead
    second.give(1, "g", b"a")
    assert second.result() == api.TaskResult(task=1, outcome=api.TASK_OUTCOME_NOT_STARTED)
    release.set()
    assert second.next() == api.WorkRequest(slots={"slots": 2})
    assert held.calls.empty()


def test_a_lost_task_in_a_busy_executor_is_not_started(node, client, start):
    held = Held()
    with ThreadPoolExecutor(1) as executor:
        start(Worker(client, "t", "s", held, concurrency=2, executor=executor).run)
        stream = node.stream()
        stream.status()
        stream.give(1, "g", b"a")
        _, release = held.next()
        stream.give(2, "h", b"a")
        stream.responses.put(api.WorkResponse(lost_tasks=[2]))
        assert stream.next().slots.slots == 1
        assert stream.result() == api.TaskResult(task=2, outcome=api.TASK_OUTCOME_NOT_STARTED)
        release.set()
        assert (stream.result().task, stream.next().slots.slots) == (1, 2)
    assert held.calls.empty()


def test_an_executor_must_have_threads_and_must_run(node, client, start):
    with ProcessPoolExecutor(1) as processes, pytest.raises(SeriatimError, match="threads"):
        Worker(client, "t", "s", print, executor=processes)
    with ThreadPoolExecutor(1) as executor:
        ended = start(Worker(client, "t", "s", print, executor=executor).run)
    node.stream().give(1, "g", b"a")
    assert "shutdown" in str(ended.exception(WAIT))


@pytest.mark.parametrize("kind", ["thread", "async def", "returns awaitable"])
def test_calls_the_handler_in_order_for_messages_ahead_until_a_call_fails(node, client, start, kind):
    calls, variable = [], contextvars.ContextVar("variable", default="fresh")

    def handle(task):
        calls.append(([one.sequence for one in task.messages], variable.get()))
        variable.set("used")
        if task.messages[-1].value == b"fail":
            task.done_messages = 9
            raise ValueError

    async def handle_async(task):
        handle(task)

    handlers = {"thread": handle, "async def": handle_async, "returns awaitable": lambda task: handle_async(task)}
    start(asyncio.run, Worker(client, "t", "s", handlers[kind], messages_per_task=2).run_async())
    stream = node.stream()
    stream.status()
    stream.give(1, "g", b"a", b"b", b"c", b"fail", b"e")
    result = stream.result()
    assert (result.outcome, result.done_messages) == (api.TASK_OUTCOME_FAILED, 3)
    stream.give(2, "g", b"a", b"b", b"c")
    assert stream.result().outcome == api.TASK_OUTCOME_DONE
    assert calls == [(sequences, "fresh") for sequences in ([1, 2], [3, 4], [1, 2], [3])]


@pytest.mark.parametrize("reason", ["time", "loss", "stop"])
def test_reports_progress_and_starts_no_further_call(node, client, start, monkeypatch, reason):
    worker = Worker(client, "t", "s", held := Held(), stop_timeout=WAIT)
    start(worker.run)
    stream = node.stream()
    stream.status()
    stream.give(1, "g", b"a", b"b", b"c")
    held.next()[1].set()
    task, release = held.next()
    assert stream.status() == api.WorkRequest(progress=[{"task": 1, "done_messages": 1}])
    if reason == "time":
        monkeypatch.setattr(job, "AHEAD_SECONDS_MAX", -1)
    elif reason == "loss":
        stream.responses.put(api.WorkResponse(lost_tasks=[1]))
        assert task.cancelled.wait(WAIT)
    else:
        worker.stop()
        assert stream.next().stop
    release.set()
    assert stream.result() == api.TaskResult(task=1, outcome=api.TASK_OUTCOME_NOT_STARTED, done_messages=2)


def test_results_share_a_request_up_to_a_size_and_keep_their_order():
    large, stop = api.TaskResult(task=3, effects={"state": bytes(700_000)}), api.WorkRequest(stop=True)
    requests = list(streams._requests_of([1, 2, large, large, 4, stop, 5]))
    assert [[one.task for one in request.results] for request in requests] == [[1, 2, 3], [3, 4], [], [5]]


def wrapped(error):
    wrapper = RuntimeError("wrapper")
    wrapper.__cause__ = error
    return wrapper


def handled_while(error):
    other = ValueError()
    other.__context__ = error
    return other


@pytest.mark.parametrize(
    ("error", "outcome", "postpone_ms"),
    [
        (Postpone(timedelta(seconds=30), "why"), api.TASK_OUTCOME_POSTPONED, 30_000),
        (ExceptionGroup("", [wrapped(Postpone(2, "why"))]), api.TASK_OUTCOME_POSTPONED, 2000),
        (wrapped(ExceptionGroup("", [Postpone(2), Reject("why")])), api.TASK_OUTCOME_REJECTED, 0),
        (ExceptionGroup("", [Reject("not alone"), KeyError()]), api.TASK_OUTCOME_FAILED, 0),
        (ExceptionGroup("", [Postpone(2), Postpone(3, "why")]), api.TASK_OUTCOME_POSTPONED, 3000),
        (handled_while(Reject("not meant")), api.TASK_OUTCOME_FAILED, 0),
    ],
)
def test_signals_keep_their_meaning(node, client, start, error, outcome, postpone_ms):
    def handle(_):
        raise error

    start(Worker(client, "t", "s", handle).run)
    stream = node.stream()
    stream.give(1, "g", b"a")
    result = stream.result()
    assert (result.outcome, result.postpone_ms) == (outcome, postpone_ms)
    assert ("why" in result.reason) == (outcome != api.TASK_OUTCOME_FAILED)


def test_the_status_follows_the_stream_and_a_background_worker_logs_its_end(node, client, caplog):
    worker, seen = Worker(client, "t", "s", print), []

    def program():
        with worker:
            stream = node.stream()
            seen.append(worker.status)
            for missing in ([2, 5], []):
                stream.status(*missing)
                seen.append(worker.status)
            worker.wait_until_connected(0)
            stream.end("UNKNOWN_SUBSCRIPTION")
            worker._ended.exception(WAIT)

    with pytest.raises(SeriatimError, match="UNKNOWN_SUBSCRIPTION"):
        program()
    states = (WorkerState.DISCONNECTED, WorkerState.PARTIAL, WorkerState.CONNECTED)
    assert seen == list(map(WorkerStatus, states, [(), (2, 5), ()]))
    assert worker.status.state == WorkerState.STOPPED
    assert "has ended: UNKNOWN_SUBSCRIPTION" in caplog.text


def test_a_later_stop_can_shorten_the_time_limit(node, client, start):
    cancelled, began = threading.Event(), threading.Event()

    def handle(task):
        began.set()
        if task.cancelled.wait(WAIT):
            cancelled.set()

    worker = Worker(client, "t", "s", handle, stop_timeout=timedelta(hours=1))
    ended = start(worker.run)
    node.stream().give(1, "g", b"a")
    assert began.wait(WAIT)
    worker.stop()
    worker.stop(timeout=0)
    assert (ended.result(WAIT), cancelled.is_set()) == (None, True)
