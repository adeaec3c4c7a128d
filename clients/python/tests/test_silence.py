import queue
import socket
from concurrent.futures import ThreadPoolExecutor

import grpc
import pytest
from conftest import WAIT

from seriatim import Client, Producer, Worker, _worker
from seriatim._silence import SilenceCheck


@pytest.fixture
def frozen():
    """It takes connections and answers nothing, as the host of a frozen node does."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield f"127.0.0.1:{listener.getsockname()[1]}"


def test_a_send_leaves_a_silent_node_before_its_deadline(node, frozen, monkeypatch):
    monkeypatch.setattr(Client._greet, "__defaults__", (2 * WAIT,))
    with Client([frozen, node.address]) as client:
        Producer(client, send_timeout=10).send("t", "g", b"a")
    assert node.stored["g"] == [b"a"]


def test_a_worker_leaves_a_silent_node_unless_a_heartbeat_comes_during_the_check(node, monkeypatch):
    monkeypatch.setattr(_worker, "SILENCE_SECONDS_MAX", 2 * WAIT)
    checks = queue.Queue()

    def is_silent(_self, _endpoint):
        checks.put(verdict := queue.Queue())
        return verdict.get()

    endpoints = [node.address, node.address.replace("127.0.0.1", "localhost")]
    with Client(endpoints) as client, ThreadPoolExecutor() as threads:
        worker = Worker(client, "t", "s", print, stop_timeout=0)
        threads.submit(worker.run)
        try:
            first = node.stream()
            monkeypatch.setattr(SilenceCheck, "is_silent", is_silent)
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
    check = SilenceCheck([frozen, node.address], grpc.insecure_channel)
    assert not check.compare(node.address, node.address)
    assert not check.compare(closed, node.address)
    assert not check.compare(frozen, frozen)
    assert check.is_silent(frozen)
    assert not check.is_silent(frozen), "no check follows soon after a verdict"
