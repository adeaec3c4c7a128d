import queue
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import WAIT

from seriatim import Client, Producer, Worker
from seriatim._transport import link
from seriatim._transport.silence import SilenceCheck
from seriatim._working import session
from seriatim.v1 import work_pb2, work_pb2_grpc


@pytest.fixture
def frozen():
    """It takes connections and answers nothing, as the host of a frozen node does."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield f"127.0.0.1:{listener.getsockname()[1]}"


def test_a_send_leaves_a_silent_node_before_its_deadline(node, frozen, monkeypatch):
    monkeypatch.setattr(link, "GREETING_SECONDS", 2 * WAIT)
    with Client([frozen, node.address]) as client:
        Producer(client, send_timeout=10).send("t", "g", b"a")
    assert node.stored["g"] == [b"a"]


def test_a_worker_leaves_a_silent_node_unless_a_heartbeat_comes_during_the_check(node, monkeypatch):
    monkeypatch.setattr(session, "SILENCE_SECONDS_MAX", 2 * WAIT)
    checks = queue.Queue()

    def compare(_self, _suspect, _other):
        checks.put(verdict := queue.Queue())
        return verdict.get()

    endpoints = [node.address, node.address.replace("127.0.0.1", "localhost")]
    with Client(endpoints) as client, ThreadPoolExecutor() as threads:
        worker = Worker(client, "t", "s", print, stop_timeout=0)
        threads.submit(worker.run)
        try:
            first = node.stream()
            monkeypatch.setattr(SilenceCheck, "compare", compare)
            verdict = checks.get(timeout=WAIT)
            first.heartbeat()
            verdict.put(True)
            verdict = checks.get(timeout=WAIT)
            assert node.streams.empty()
            verdict.put(True)
            assert node.stream().peer != first.peer
        finally:
            worker.stop()


def test_only_a_node_that_alone_gives_no_answer_is_silent(node, frozen):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        closed = f"127.0.0.1:{listener.getsockname()[1]}"
    check = Client([frozen, node.address, closed])._link.silence
    assert not check.compare(node.address, node.address)
    assert not check.compare(closed, node.address)
    assert not check.compare(frozen, frozen)
    assert check.compare(frozen, node.address)


def test_a_probe_shows_the_token_and_takes_a_refusal_as_an_answer(node, frozen):
    node.connections_max = 0
    assert Client([frozen, node.address], token="secret")._link.silence.compare(frozen, node.address)
    assert node.greeting["authorization"] == "Bearer secret"


def test_a_check_follows_two_verdicts(node, frozen, monkeypatch):
    check, checked = Client([frozen, node.address])._link.silence, threading.Event()
    monkeypatch.setattr(check, "compare", lambda *_: True)
    for _ in range(2):
        check.check(frozen)
    monkeypatch.setattr(check, "check", lambda _: checked.set())
    assert not check.is_silent(node.address)
    assert checked.wait(WAIT)


def test_an_answer_ends_a_verdict_and_no_check_follows_three_soon(node, frozen, monkeypatch):
    check, checked = Client([frozen, node.address])._link.silence, threading.Event()
    for _ in range(3):
        check.check(frozen)
    assert check.is_silent(frozen)
    check.heard(frozen)
    monkeypatch.setattr(check, "check", lambda _: checked.set())
    assert not check.is_silent(frozen)
    assert not check.is_silent(node.address)
    assert not checked.wait(0.1)


def test_a_verdict_ends_a_late_call_but_no_stream_of_the_program(node, monkeypatch):
    monkeypatch.setattr("seriatim._sending.exchange.ATTEMPT_SECONDS_MIN", 2 * WAIT)
    requests = queue.Queue()
    requests.put(work_pb2.WorkRequest(open={}))
    with (
        Client([node.address, node.address.replace("127.0.0.1", "localhost")]) as client,
        client._link.connect() as lent,
    ):
        responses = work_pb2_grpc.WorkersStub(lent.channel).Work(iter(requests.get, None), metadata=lent.metadata)
        stream, (arrived, release) = node.stream(), node.hold()
        monkeypatch.setattr(SilenceCheck, "compare", lambda *_: arrived.wait(WAIT))
        Producer(client, send_timeout=10).send("t", "g", b"a")
        release.set()
        assert node.peers[0] == stream.peer != node.peers[-1]
        stream.give(1, "g", b"b")
        assert next(responses).tasks[0].id == 1
        requests.put(None)
