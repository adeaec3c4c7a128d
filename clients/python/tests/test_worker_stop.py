"""A worker that is closed sends `stop`. One that its handler kills does not hide that."""

import signal

import pytest
from conftest import WAIT

from seriatim.v1.work_pb2 import TASK_OUTCOME_FAILED, TASK_OUTCOME_NOT_STARTED

HANDLERS = """
import os, threading
began = threading.Event()
def blocks(task):
    print(flush=True)
    began.set()
    threading.Event().wait()
async def waits(task):
    began.set()
    await asyncio.Event().wait()
async def exits(task):
    sys.exit(3)
async def exits_in_a_task(task):
    await asyncio.create_task(exits(task))
def worker(handler, client=client):
    return Worker(client, "t", "s", handler, stop_timeout=0 if handler is blocks else 30)
def in_background(one):
    threading.Thread(target=one.run, daemon=True).start()
    began.wait()
    return one
async def on_loop(one):
    running = asyncio.create_task(one.run_async())
    await asyncio.to_thread(began.wait)
    return running
"""
CLOSES_ASYNC_CLIENT = """
async def main():
    other = AsyncClient(next(client._link._endpoints))
    running = await on_loop(worker(blocks, other))
    await other.close()
    os._exit(0)
asyncio.run(main())
"""


def started(node, program, text):
    child, stream = program(HANDLERS + text), node.stream()
    stream.give(1, "g", b"a")
    return child, stream


@pytest.mark.parametrize(
    "text",
    [
        "one = in_background(worker(blocks)); one.stop(0); one.wait(); os._exit(0)",
        "with worker(blocks): began.wait()",
        "in_background(worker(blocks)); client.close(); os._exit(0)",
        "in_background(worker(blocks))",
        CLOSES_ASYNC_CLIENT,
    ],
    ids=["stop", "with", "close", "exit", "async close"],
)
def test_each_way_to_end_sends_stop_while_the_handler_blocks(node, program, text):
    child, stream = started(node, program, text)
    assert stream.next().stop
    assert child.wait(WAIT) == 0


@pytest.mark.parametrize("action", ["sys.exit(0)", "(client.close(), os._exit(0))"])
def test_the_signal_handler_of_a_program_sends_stop(node, program, action):
    text = f"signal.signal(signal.SIGTERM, lambda *_: {action}); worker(blocks).run()"
    child, stream = started(node, program, text)
    child.stdout.readline()
    child.send_signal(signal.SIGTERM)
    assert stream.next().stop
    assert child.wait(WAIT) == 0


def test_a_handler_that_the_end_of_the_program_cancels_counts_no_failure(node, program):
    child, stream = started(node, program, "asyncio.run(on_loop(worker(waits)))")
    assert stream.next().stop
    assert stream.result().outcome == TASK_OUTCOME_NOT_STARTED
    stream.end()
    assert (child.wait(WAIT), child.stderr.read()) == (0, b"")


@pytest.mark.parametrize("handler", ["exits", "exits_in_a_task"])
def test_an_exit_in_an_async_handler_counts_as_a_failure(node, program, handler):
    child, stream = started(node, program, f"asyncio.run(worker({handler}).run_async())")
    requests = [stream.next(), stream.next()]  # The other request is the stop.
    assert [result.outcome for request in requests for result in request.results] == [TASK_OUTCOME_FAILED]
    stream.end()
    assert child.wait(WAIT) == 3


@pytest.mark.parametrize(
    "text",
    [
        "with client: worker(lambda task: os._exit(3)).run()",
        "with client: asyncio.new_event_loop().run_until_complete(worker(exits).run_async())",
        "asyncio.run(worker(exits).run_async())",
        "asyncio.run(client.topic('t').subscription('s').batch_worker(exits).run_async())",
    ],
)
def test_a_handler_of_several_messages_that_kills_its_worker_lets_no_stop_out(node, program, text):
    child, stream = program(HANDLERS + text), node.stream()
    stream.give(1, "g", b"a", b"b")
    assert child.wait(WAIT) == 3
    assert stream.has_ended.wait(WAIT)
    assert stream.requests.empty()


def test_a_worker_that_its_handler_kills_opens_no_other_stream(node, program):
    slow_exit = """
import time
from seriatim._working.dispatcher import Dispatcher
crash = Dispatcher.crash
Dispatcher.crash = lambda self: (crash(self), time.sleep(1))
asyncio.run(worker(exits).run_async())
"""
    child = program(HANDLERS + slow_exit)
    node.stream().give(1, "g", b"a", b"b")
    assert child.wait(WAIT) == 3
    assert node.streams.empty()
