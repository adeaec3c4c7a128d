import asyncio
import os
import signal
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import grpc
import pytest
from conftest import WAIT, Held

from seriatim import Postpone, Producer, Reject, SeriatimError, Worker
from seriatim._transport import link
from seriatim._working import session
from seriatim._working.outcomes import is_logged
from seriatim.v1.message_pb2 import Effects
from seriatim.v1.work_pb2 import (
    TASK_OUTCOME_DONE,
    TASK_OUTCOME_FAILED,
    TASK_OUTCOME_POSTPONED,
    TASK_OUTCOME_REJECTED,
    WorkRequest,
    WorkResponse,
)


def test_reports_how_each_handler_ended(node, client, start):
    errors = {"fail": ValueError("\ud800 why"), "reject": Reject("never"), "exit": SystemExit()}

    def handle(task):
        task.done_messages = 1 if task.group == "fail" else 9
        if task.group in errors:
            raise errors[task.group]

    start(Worker(client, "t", "s", handle, messages_per_task=3, task_timeout=1.5).run)
    stream, results = node.stream(), []
    assert (stream.opening.answers_heartbeats, stream.opening.task_timeout_ms) == (True, 1500)
    for number, group in enumerate(["done", *errors], 1):
        stream.give(number, group, b"a", b"b", b"c")
        results.append(stream.result())
    assert [(one.task, one.outcome, one.done_messages) for one in results] == [
        (1, TASK_OUTCOME_DONE, 0),
        (2, TASK_OUTCOME_FAILED, 1),
        (3, TASK_OUTCOME_REJECTED, 2),
        (4, TASK_OUTCOME_FAILED, 2),
    ]
    assert "why" in results[1].reason


def test_postpones_for_a_millisecond_to_a_day_and_fails_without_a_number(node, client, start):
    def handle(task):
        task.done_messages = 1
        raise Postpone(float(task.group), "busy")

    start(Worker(client, "t", "s", handle).run)
    stream, results = node.stream(), []
    for number, seconds in enumerate(["1.5", "0", "86400", "nan", "86401"], 1):
        stream.give(number, seconds, b"a", b"b")
        results.append(stream.result())
    assert [one.postpone_ms for one in results] == [1500, 1, 86_400_000, 0, 0]
    assert "busy" in results[0].reason
    assert (results[0].done_messages, results[3].outcome) == (1, TASK_OUTCOME_FAILED)
    assert "at most a day" in results[4].reason


def test_a_postponement_keeps_failures_and_is_whole_by_default(node, client, start):
    off = Postpone(2, keep_failures=False, whole=False)
    errors = {"plain": Postpone(1), "off": off, "both": ExceptionGroup("", [Postpone(1), off])}

    def handle(task):
        raise errors[task.group]

    start(Worker(client, "t", "s", handle).run)
    stream, results = node.stream(), []
    for number, group in enumerate(errors, 1):
        stream.give(number, group, b"a")
        result = stream.result()
        results.append((result.postpone_ms, result.keeps_failures, result.postpones_whole))
    assert results == [(1000, True, True), (2000, False, False), (2000, True, True)]


def test_logs_long_retries_less_and_less():
    assert [attempt for attempt in range(1, 200) if is_logged(attempt)] == [1, 2, 3, 4, 5, 8, 16, 32, 64, 128]


def test_escapes_users_text_in_the_log(node, client, start, caplog):
    text = "\x1b[2J\r\x9b\u202e\nERROR forged"

    def handle(_task):
        raise RuntimeError(text) from ValueError(text)

    ended = start(Worker(client, "t", text, handle).run)
    stream = node.stream()
    stream.give(1, text, b"a")
    stream.result()
    stream.end("UNKNOWN_SUBSCRIPTION")
    assert ended.exception(WAIT)
    lines = caplog.text.split("\n")
    assert all(line.isprintable() and not line.startswith("ERROR forged") for line in lines)
    assert r"  RuntimeError: \x1b[2J\r\x9b\u202e" in lines


@pytest.mark.parametrize("is_async", [False, True])
def test_sends_only_effects_that_a_node_can_read(node, client, start, is_async):
    wrong = [Effects(state=bytes(9 << 20)), Effects(emits=[{}] * 1025), Effects(timers=[{"at_ms": 2**53}]), "text"]
    effects = [Effects(state=b"valid"), *wrong]

    def handle(task):
        task.effects = effects[int(task.group)]
        return asyncio.sleep(0) if is_async else None

    worker = Worker(client, "t", "s", handle)
    start(lambda: asyncio.run(worker.run_async()) if is_async else worker.run())
    stream = node.stream()
    for at in range(len(effects)):
        stream.give(at + 1, str(at), b"a")
        result = stream.result()
        expected = (TASK_OUTCOME_FAILED, Effects()) if at else (TASK_OUTCOME_DONE, effects[0])
        assert (result.outcome, result.effects) == expected


def test_answers_heartbeats_while_a_handler_runs_and_cancels_a_lost_task(node, client, start):
    start(Worker(client, "t", "s", held := Held()).run)
    stream = node.stream()
    stream.give(7, "g", b"a")
    task, release = held.next()
    assert (task.token, task.messages[0].headers) == ((0, 0, 0, 7), {"traceparent": "\udcff"})
    stream.heartbeat()
    assert not task.cancelled.is_set()
    stream.responses.put(WorkResponse(lost_tasks=[7]))
    assert task.cancelled.wait(WAIT)
    release.set()
    assert stream.result().task == 7


@pytest.mark.parametrize(("concurrency", "group"), [(1, "other"), (2, "g")])
def test_a_handler_of_an_ended_stream_keeps_its_slot_and_group(node, client, start, concurrency, group):
    worker = Worker(client, "t", "s", held := Held(), concurrency=concurrency)
    start(worker.run)
    stream = node.stream()
    stream.give(1, "g", b"old")
    old, release = held.next()
    stream.end("SHUTTING_DOWN")
    stream = node.stream()
    stream.give(1, group, b"new")
    stream.heartbeat()
    assert old.cancelled.is_set()
    assert [job._task for job in worker._session._dispatcher.running.values()] == [old]
    release.set()
    _, release = held.next()
    stream.heartbeat()  # The old handler's result does not come on this stream.
    release.set()
    assert stream.result().outcome == TASK_OUTCOME_DONE


def test_numbers_its_streams(node, client, start):
    start(Worker(client, "t", "s", print).run)
    first = node.stream()
    worker_id, number = first.metadata["seriatim-worker-stream"].split("/")
    assert (len(worker_id), number) == (36, "1")
    first.end("SHUTTING_DOWN")
    assert node.stream().metadata["seriatim-worker-stream"] == f"{worker_id}/2"
    start(Worker(client, "t", "s", print).run)
    assert worker_id not in node.stream().metadata["seriatim-worker-stream"]


def test_leaves_a_silent_node_on_a_new_connection(node, client, start, monkeypatch):
    start(Worker(client, "t", "s", print).run)
    first = node.stream()
    monkeypatch.setattr(session, "SILENCE_SECONDS_MAX", 0.5)
    assert node.stream().peer != first.peer


@pytest.mark.parametrize(("connections_max", "wanted"), [(9, [1, 2, 2]), (1, [5])])
def test_spreads_many_workers_over_the_connections_it_gets(node, client, monkeypatch, connections_max, wanted):
    monkeypatch.setattr(link, "IDENTITY_CONNECTION_STREAMS_MAX", 2)
    node.connections_max = connections_max
    workers = [Worker(client, "t", "s", print, stop_timeout=0) for _ in range(5)]
    with ThreadPoolExecutor(len(workers)) as threads:
        ends = [threads.submit(worker.run) for worker in workers]
        try:
            assert sorted(Counter(node.stream().peer for _ in workers).values()) == wanted
        finally:
            for worker in workers:
                worker.stop()
    assert [end.result() for end in ends] == [None] * len(workers)
    assert (client._link._current.streams, client._link._current.added) == (0, [])


def test_a_pause_of_the_process_is_not_silence_of_the_node(node, client, start, monkeypatch):
    worker, ticks, pause = Worker(client, "t", "s", held := Held()), threading.Semaphore(0), [0]
    original = worker._session._tick

    def tick(stream):
        if pause[0]:
            ticks.release()
        return original(stream)

    monkeypatch.setattr(worker._session, "_tick", tick)
    monkeypatch.setattr(session, "time", SimpleNamespace(monotonic=lambda: time.monotonic() + pause[0]))
    start(worker.run)
    stream = node.stream()
    stream.give(1, "g", b"a")
    task, release = held.next()
    pause[0] = 10 * WAIT  # As if a handler had held the GIL.
    for _ in range(5):
        assert ticks.acquire(timeout=WAIT)
    assert not task.cancelled.is_set()
    release.set()
    assert stream.result().outcome == TASK_OUTCOME_DONE


def test_only_a_grpc_server_can_say_that_it_lacks_the_call(node, client, start):
    ended = start(Worker(client, "t", "s", print).run)
    # grpcio makes this status from the 404 of a proxy.
    node.stream().end((grpc.StatusCode.UNIMPLEMENTED, "Received http2 header with status: 404"))
    node.stream().end((grpc.StatusCode.UNIMPLEMENTED, "no such method"))
    assert ended.exception(WAIT).code == "UNSUPPORTED"


@pytest.mark.parametrize("call", ["thread", "submit", "send_async"])
def test_a_future_that_the_handler_returns_decides_the_result(node, client, start, call):
    producer, node.refused["refused"] = Producer(client), "TOO_MANY_GROUPS"

    async def forward(task):
        return getattr(producer, call)("t", task.group, "copy")

    if call == "thread":
        start(Worker(client, "t", "s", lambda task: producer.submit("t", task.group, "copy")).run)
    else:
        start(asyncio.run, Worker(client, "t", "s", forward).run_async())
    stream = node.stream()
    stream.give(1, "refused", b"a")
    assert "TOO_MANY_GROUPS" in stream.result().reason
    stream.give(2, "g", b"a")
    assert stream.result().outcome == TASK_OUTCOME_DONE
    assert node.stored["g"] == [b"copy"]


def test_refuses_a_handler_that_is_not_callable(client):
    with pytest.raises(SeriatimError, match="`handler`"):
        Worker(client, "t", "s", None)


def test_a_stop_finishes_the_tasks_that_are_on_their_way(node, client, start):
    worker = Worker(client, "t", "s", lambda task: None)
    ended, stream = start(worker.run), node.stream()
    worker.stop()
    assert stream.next().stop
    stream.give(1, "g", b"a")
    assert stream.result().outcome == TASK_OUTCOME_DONE
    assert not ended.done()
    stream.end()
    assert ended.result(WAIT) is None


def test_the_time_limit_of_a_stop_cancels(node, client, start):
    worker = Worker(client, "t", "s", held := Held(), stop_timeout=0)
    ended = start(worker.run)
    node.stream().give(1, "g", b"a")
    task, release = held.next()
    worker.stop()
    assert task.cancelled.wait(WAIT)
    release.set()
    assert ended.result(WAIT) is None


def test_ends_with_an_error_that_a_new_stream_cannot_fix(node, client, start):
    ended = start(Worker(client, "t", "s", print).run)
    node.stream().end("UNKNOWN_SUBSCRIPTION")
    assert ended.exception(WAIT).code == "UNKNOWN_SUBSCRIPTION"


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
def test_never_acknowledges_a_handler_that_has_not_run(node, client, start):
    async def coroutine(task):
        pass

    def generator(task):
        yield

    with pytest.raises(SeriatimError, match="run_async"):
        Worker(client, "t", "s", coroutine).run()
    for handler in (lambda task: coroutine(task), generator):
        ended, stream = start(Worker(client, "t", "s", handler).run), node.stream()
        stream.give(1, "g", b"a")
        assert "has not run" in ended.exception(WAIT).text
        assert stream.next() == WorkRequest(stop=True)
        assert stream.requests.empty()


def test_runs_async_handlers_on_the_loop_and_cancels_them(node, client):
    async def main():
        started, loop = asyncio.Queue(), asyncio.get_running_loop()

        async def handle(task):
            started.put_nowait(asyncio.get_running_loop())
            await (asyncio.Event().wait() if task.group == "slow" else asyncio.sleep(0))

        running = asyncio.create_task(Worker(client, "t", "s", handle).run_async())
        stream = await asyncio.to_thread(node.stream)
        stream.give(1, "slow", b"a")
        assert await started.get() is loop
        stream.responses.put(WorkResponse(lost_tasks=[1]))
        assert "CancelledError" in (await asyncio.to_thread(stream.result)).reason
        running.cancel()
        assert (await asyncio.to_thread(stream.next)).stop
        stream.give(2, "quick", b"a")
        assert (await asyncio.to_thread(stream.result)).outcome == TASK_OUTCOME_DONE
        stream.end()
        with pytest.raises(asyncio.CancelledError):
            await running

    asyncio.run(asyncio.wait_for(main(), WAIT))


WORKER = "Worker(client, 't', 's', lambda task: (print(flush=True), os.read(0, 1)))"


@pytest.mark.parametrize(
    ("number", "run"),
    [
        (signal.SIGINT, f"{WORKER}.run()"),
        (signal.SIGTERM, f"{WORKER}.run()"),
        (signal.SIGTERM, f"asyncio.run({WORKER}.run_async())"),
    ],
)
def test_a_signal_lets_the_running_handler_finish(node, program, number, run):
    child, stream = program(f"import os; {run}"), node.stream()
    stream.give(1, "g", b"a")
    child.stdout.readline()
    child.send_signal(number)
    assert stream.next().stop
    child.stdin.close()
    assert stream.result().outcome == TASK_OUTCOME_DONE
    stream.end()
    assert (child.wait(WAIT), child.stderr.read()) == (0, b"")


@pytest.mark.parametrize("run", [f"{WORKER}.run()", f"asyncio.run({WORKER}.run_async())"])
def test_a_second_ctrl_c_ends_a_program_whose_handler_hangs(node, program, run):
    child, stream = program(f"import os; {run}"), node.stream()
    stream.give(1, "g", b"a")
    child.stdout.readline()
    child.send_signal(signal.SIGINT)
    assert stream.next().stop
    child.send_signal(signal.SIGINT)
    assert child.wait(WAIT / 2) == -signal.SIGINT


# A signal that another thread takes does not wake the loop. Nor does one that comes just before the
# loop sleeps, but a test can't choose that moment.
SIGNALS_ITS_THREAD = """
import os, threading
def handle(task):
    print(flush=True)
    while number := os.read(0, 1):
        signal.pthread_kill(threading.get_ident(), number[0])
asyncio.run(Worker(client, "t", "s", handle).run_async())
"""


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_notices_signals_that_do_not_wake_the_loop(node, program, number):
    child, stream = program(SIGNALS_ITS_THREAD), node.stream()
    stream.give(1, "g", b"a")
    child.stdout.readline()
    os.write(child.stdin.fileno(), bytes([number]))
    assert stream.next().stop
    os.write(child.stdin.fileno(), bytes([number]))
    assert child.wait(WAIT / 2) == -number


FORKS = f"""
import multiprocessing, time
context = multiprocessing.get_context("fork")
began = context.Event()
def handle(task):
    child = context.Process(target=lambda: (began.set(), time.sleep({WAIT / 2})))
    child.start()
    began.wait()
    child.terminate()
    child.join()
    print(child.exitcode, flush=True)
Worker(client, "t", "s", handle).run()
"""


def test_sigterm_ends_a_child_that_a_handler_has_forked(node, program, monkeypatch):
    monkeypatch.setenv("GRPC_ENABLE_FORK_SUPPORT", "0")  # The child does not use gRPC.
    parent, stream = program(FORKS), node.stream()
    stream.give(1, "g", b"a")
    assert parent.stdout.readline() == b"-15\n"
    assert stream.result().outcome == TASK_OUTCOME_DONE
    parent.terminate()
    assert stream.next().stop


def test_a_program_that_forgets_to_close_sends_all_and_logs_failures(node, program):
    node.refused["h"] = "TOO_MANY_GROUPS"
    child = program("producer = Producer(client); producer.submit('t', 'g', 'a'); producer.submit('t', 'h', 'b')")
    assert child.wait(WAIT) == 0
    assert node.stored["g"] == [b"a"]
    assert b"TOO_MANY_GROUPS" in child.stderr.read()


@pytest.mark.parametrize("form", ["plain", "async", "future"])
@pytest.mark.parametrize(
    ("returned", "outcome"),
    [
        (Postpone(1), TASK_OUTCOME_POSTPONED),
        (Reject("never"), TASK_OUTCOME_REJECTED),
        (Reject, TASK_OUTCOME_REJECTED),
        (ValueError("why"), TASK_OUTCOME_FAILED),
    ],
)
def test_a_returned_exception_counts_as_raised(node, client, start, form, returned, outcome):
    def handle(task):
        task.effects = Effects(state=b"done")
        return asyncio.sleep(0, returned) if form == "future" else returned

    async def handle_async(task):
        return handle(task)

    worker = Worker(client, "t", "s", handle_async if form == "async" else handle)
    start(lambda: worker.run() if form == "plain" else asyncio.run(worker.run_async()))
    stream = node.stream()
    stream.give(1, "g", b"a")
    result = stream.result()
    assert (result.outcome, result.effects) == (outcome, Effects())
