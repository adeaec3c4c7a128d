from threading import Event
from types import SimpleNamespace
from typing import Any

from conftest import WAIT

from seriatim import Client, Producer, SeriatimError
from seriatim._transport import link, outage


def test_tries_each_endpoint_at_once_then_backs_off_and_logs_only_changes(caplog, monkeypatch):
    monkeypatch.setattr(outage, "time", SimpleNamespace(monotonic=lambda: 100))
    caplog.set_level("INFO")
    state, pauses = outage.Outage(3), []
    node: Any = SimpleNamespace(is_greeted=False, endpoint="a:1")
    for _ in range(20):
        state.lost(node, SeriatimError("PEER_UNREACHABLE", "down"))
        pauses.append(state.seconds_left())
    state.reached(node)
    state.reached(node)
    assert state.problem is None
    assert pauses[:2] == [0, 0]
    assert all(1 / 6.1 < pause < 1 / 2.9 for pause in pauses[7:])
    assert [record.levelname for record in caplog.records] == ["WARNING", "INFO"]


def test_many_failed_sends_make_one_log_line(node, client, caplog):
    producer = Producer(client)
    node.refused.update(dict.fromkeys("abcdef", "TOO_MANY_GROUPS"))
    assert all(producer.submit("t", group, "a").exception(WAIT) for group in "abcdef")
    assert len(caplog.records) == 1


def test_clients_begin_at_different_endpoints(node, monkeypatch):
    monkeypatch.undo()
    monkeypatch.setattr(link, "chance", SimpleNamespace(randrange=lambda count: count - 1))
    last = node.address.replace("127.0.0.1", "localhost")
    with Client([node.address, last]) as client, client._link.connect() as lent:
        assert lent.endpoint == last


def test_a_send_that_expires_during_the_back_off_names_the_outage(client, monkeypatch):
    producer = Producer(client, send_timeout=0.01)
    state = producer._pipeline._link.outage
    node: Any = SimpleNamespace(is_greeted=False)
    state.lost(node, SeriatimError("PEER_UNREACHABLE", "a:1 is down"))
    back_off_ended = Event()

    def hold_the_senders():
        back_off_ended.wait(WAIT)
        return 0

    monkeypatch.setattr(state, "seconds_left", hold_the_senders)
    error = producer.submit("t", "a", "a").exception(WAIT)
    back_off_ended.set()
    assert str(error) == "DEADLINE: PEER_UNREACHABLE: a:1 is down"
