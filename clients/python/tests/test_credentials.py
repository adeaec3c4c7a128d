import socket

import pytest
from conftest import WAIT


@pytest.mark.parametrize("variable", ["https_proxy", "http_proxy", "grpc_proxy"])
def test_plain_text_goes_through_no_proxy_of_the_environment(node, program, monkeypatch, variable):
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
