import itertools
import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc
import pytest
from conftest import WAIT

from seriatim import Client, SeriatimError, Worker
from seriatim._transport.credentials import Credentials

AUTHORITY = Path(__file__).with_name("authority.pem").read_bytes()


@pytest.mark.parametrize("variable", ["https_proxy", "http_proxy", "grpc_proxy"])
def test_loopback_traffic_goes_through_no_proxy_of_the_environment(node, program, monkeypatch, variable):
    with socket.create_server(("127.0.0.1", 0)) as proxy:
        monkeypatch.setenv(variable, f"http://127.0.0.1:{proxy.getsockname()[1]}")
        for exceptions in ("no_proxy", "no_grpc_proxy"):
            monkeypatch.delenv(exceptions, raising=False)
        child = program("Producer(client, send_timeout=5).send('t', 'g', 'a')")
        assert child.wait(WAIT) == 0
        proxy.setblocking(False)
        with pytest.raises(BlockingIOError):
            proxy.accept()
    assert node.stored["g"] == [b"a"]


def test_asks_the_supplier_for_each_request(node):
    tokens = (f"token-{number}" for number in itertools.count())
    with Client(node.address, token=lambda: next(tokens)) as client:
        seen = set()
        for _ in range(3):
            client.topic("t").send("g", b"a")
            seen.add(node.metadata["authorization"])
    assert len(seen) == 3


@pytest.mark.parametrize("first", [RuntimeError("secret"), "a\nsecret"])
def test_a_failing_supplier_is_retried_and_shows_no_secret(node, first):
    answers = [first, first]

    def supply():
        answer = answers.pop() if answers else "good"
        if isinstance(answer, Exception):
            raise answer
        return answer

    with Client(node.address, token=supply) as client:
        with pytest.raises(SeriatimError, match="token supplier") as caught:
            client.admin.list_topics(timeout=0.001)
        assert "secret" not in repr((caught.value, caught.value.__cause__, caught.value.__context__))
        assert client.topic("t").send("g", b"a").sequence == 1


def test_a_supplier_needs_tls_beyond_loopback():
    with pytest.raises(SeriatimError, match="allow_plaintext_token"):
        Client("node.invalid:1", token=lambda: "secret")


def test_a_worker_takes_a_new_token_when_its_stream_is_revoked(node):
    with Client(node.address, token=lambda: "token") as client, ThreadPoolExecutor() as threads:
        ended = threads.submit(Worker(client, "t", "s", print).run)
        first = node.stream()
        first.heartbeat()
        first.end("UNAUTHENTICATED")
        node.stream().end("UNAUTHENTICATED")
        with pytest.raises(SeriatimError, match="UNAUTHENTICATED"):
            ended.result(WAIT)


def test_no_text_of_a_client_shows_its_token(client):
    with client._link.connect() as lent:
        parts = (client, lent, Worker(client, "t", "s", print), client.topic("t").subscription("s"))
        assert "secret" not in repr(parts)


def test_keeps_the_last_good_tls_files(tmp_path, monkeypatch):
    given, file = [], tmp_path / "authority.pem"
    original = grpc.ssl_channel_credentials
    monkeypatch.setattr(grpc, "ssl_channel_credentials", lambda text: given.append(text) or original())
    file.write_bytes(b"first")
    credentials = Credentials(["127.0.0.1:1"], None, file, None, False)
    for change in (lambda: file.write_bytes(b"-----BEGIN CERT"), file.unlink, lambda: file.write_bytes(AUTHORITY)):
        change()
        credentials.open_channel("127.0.0.1:1").close()
    assert given == [b"first", b"first", AUTHORITY]
