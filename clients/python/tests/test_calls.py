import asyncio
import contextvars
import gc
import pickle
import threading
import time
from types import SimpleNamespace

import pytest
from conftest import WAIT, refuse

from seriatim import AsyncClient, CallError, Client, Receipt, SeriatimError, Worker
from seriatim._replies import FREE_STREAMS_MAX, ReplyWaits, Wait, _take_answers
from seriatim.v1.subscription_pb2 import AwaitRepliesResponse


def answer(**fields):
    return AwaitRepliesResponse(places=[0], answers=[fields])


@pytest.fixture
def ledger(client):
    return client.topic("t", int).subscription("s", reply=int)


def test_frees_the_waits_of_a_subscription_that_nobody_uses(client, ledger):
    client.topic("t", int).subscription("other", reply=int)
    gc.collect()
    assert list(client._reply_waits) == [("t", "s")]


@pytest.mark.parametrize(("open_streams", "gathered"), [(0, 1), (FREE_STREAMS_MAX, 2)])
def test_a_round_waits_for_more_callers_only_beside_other_streams(monkeypatch, open_streams, gathered):
    def add(*_):
        waits.add([Wait(None, time.monotonic() + WAIT)])

    rounds, served = [], []
    waits = ReplyWaits(SimpleNamespace(pool=SimpleNamespace(submit=rounds.append)), "t", "s")
    waits._streams, waits._serve = open_streams, served.extend
    monkeypatch.setattr("seriatim._replies.time", SimpleNamespace(sleep=add, monotonic=time.monotonic))
    add()
    rounds[0]()
    assert len(served) == gathered


def test_checks_a_subscription_again_after_many_others(node, client, ledger, monkeypatch):
    monkeypatch.setattr("seriatim._sending.reply_checks.REMEMBERED_MAX", 1)
    for subscription in (ledger, client.topic("t", int).subscription("other", reply=int)):
        node.scripts.put([answer(reply=b"7")])
        subscription.call("g", 5)
    node.reply_check = "UNKNOWN_SUBSCRIPTION"
    with pytest.raises(SeriatimError) as caught:
        ledger.call("g", 5)
    assert caught.value.code == "UNKNOWN_SUBSCRIPTION"


def test_waits_on_after_retryable_answers_and_stores_once(node, ledger):
    for script in (["SHUTTING_DOWN"], [answer(code="DEADLINE")], [answer(reply=b"7")]):
        node.scripts.put(script)
    assert ledger.call("g", 5) == 7
    assert (node.stored["g"], len(node.requests[0].run_ids)) == ([b"5"], 1)


@pytest.mark.parametrize(
    ("script", "code"),
    [
        ([answer(code="GROUP_BLOCKED")], "GROUP_BLOCKED"),
        ([answer(reply=b"no number")], "INVALID_MESSAGE"),
        (["PERMISSION_DENIED"], "PERMISSION_DENIED"),
    ],
)
def test_an_error_after_the_send_has_the_receipt_to_wait_again(node, ledger, script, code):
    node.scripts.put(script)
    with pytest.raises(CallError, match=code) as caught:
        ledger.call("g", 5)
    node.scripts.put([answer(reply=b"7")])
    assert ledger.wait_for_reply(pickle.loads(pickle.dumps(caught.value)).receipt) == 7
    assert node.asked.queue[-1].receipts[0].group == "g"


def test_a_node_that_gives_no_answer_ends_the_wait_at_its_timeout(node, ledger):
    node.scripts.put([None])
    with pytest.raises(CallError, match="DEADLINE"):
        ledger.wait_for_reply(Receipt(0, 0, 1, group="g"), timeout=0.001)


def test_stores_nothing_if_no_reply_can_come_and_halts_nothing(node, client, ledger):
    node.reply_check = "INVALID_SUBSCRIPTION"
    with pytest.raises(SeriatimError, match="INVALID_SUBSCRIPTION") as caught:
        ledger.call("g", 5)
    assert (type(caught.value), caught.value.outcome) == (SeriatimError, "not-applied")
    assert client.topic("t").send("g", b"a").sequence == 1


def test_a_call_that_is_not_independent_keeps_its_place_among_sends(node):
    node.scripts.put([answer(reply=b"ok")])

    async def main():
        async with AsyncClient(node.address) as client, asyncio.timeout(WAIT):
            topic = client.topic("t")
            await asyncio.gather(
                topic.send("g", b"a"), topic.subscription("s").call("g", b"b", independent=False), topic.send("g", b"c")
            )

    asyncio.run(main())
    assert node.stored["g"] == [b"a", b"b", b"c"]


@pytest.mark.parametrize("receipt", [Receipt(0, 0, 1), Receipt(-1, 0, 1, group="g"), Receipt(0, 0, 0, group="g")])
def test_a_wrong_receipt_reaches_no_node(ledger, receipt):
    with pytest.raises(SeriatimError, match="INVALID_ARGUMENT"):
        ledger.wait_for_reply(receipt)


def test_a_call_that_times_out_before_it_has_left_is_withdrawn(node, client, ledger, monkeypatch):
    release, checks = threading.Event(), client._producer()._pipeline.exchange.reply_checks
    monkeypatch.setattr(checks, "problem", lambda *_: None if release.wait(WAIT) else SeriatimError("INTERNAL", ""))
    with pytest.raises(SeriatimError, match="DEADLINE") as caught:
        ledger.call("g", 5, timeout=0.05)
    release.set()
    assert (caught.value.outcome, caught.value.retryable) == ("not-applied", True)
    client.topic("t").send("g", b"a")
    assert node.stored["g"] == [b"a"]


def test_the_error_of_a_call_has_the_id_that_the_client_has_drawn(node, ledger):
    node.scripts.put([answer(code="GROUP_BLOCKED")])
    with pytest.raises(CallError) as caught:
        ledger.call("g:1", 5)
    assert [caught.value.id] == node.requests[0].run_ids
    assert Receipt.parse(caught.value.receipt.to_text()).group == "g:1"


def test_a_send_and_a_wait_ask_the_supplier_again(node):
    node.before.append(lambda context: refuse(context, "UNAUTHENTICATED"))
    for script in (["UNAUTHENTICATED"], [answer(reply=b"7")]):
        node.scripts.put(script)
    with Client(node.address, token=lambda: "token") as client:
        assert client.topic("t").subscription("s").call("g", b"a") == b"7"


def test_a_call_passes_a_halt(node, client, ledger):
    with pytest.raises(SeriatimError, match="INVALID_MESSAGE"):
        client.topic("t").send("g", b"bad")
    node.scripts.put([answer(reply=b"7")])
    assert ledger.call("g", 5) == 7


def test_the_reason_is_in_no_text_of_the_error(node, ledger):
    node.scripts.put([answer(code="GROUP_BLOCKED", reason="Ann's card")])
    with pytest.raises(CallError) as caught:
        ledger.call("g", 5)
    wait = Wait(caught.value.receipt, 0)
    _take_answers([wait], [answer(code="DEADLINE", reason="Ann's card")])
    for error in (caught.value, wait.timed_out()):
        assert error.reason == "Ann's card"
        assert "card" not in f"{error} {error!r} {error.args}"


@pytest.mark.parametrize("given", ["committed", "not-committed", "", "new"])
def test_no_reply_says_whether_the_step_was_committed(node, ledger, given):
    node.scripts.put([answer(code="NO_REPLY", step_outcome=given)])
    with pytest.raises(CallError) as caught:
        ledger.call("g", 5)
    assert caught.value.step_outcome == (given if "committed" in given else "unknown")


@pytest.mark.parametrize(("data", "reply"), [(b"7", 7), (b'{"refusal":"no money"}', None)])
def test_a_refusal_is_an_error_with_the_reply(node, ledger, data, reply):
    node.scripts.put([answer(reply=data, refused=True)])
    with pytest.raises(CallError, match="REFUSED") as caught:
        ledger.call("g", 5)
    error = pickle.loads(pickle.dumps(caught.value))
    assert (error.reply, error.reply_bytes, error.step_outcome, error.retryable) == (reply, data, "committed", False)


@pytest.mark.parametrize("is_async", [False, True])
def test_only_a_call_from_a_running_step_fails(node, client, ledger, start, is_async):
    contexts = []
    for _ in range(5):
        node.scripts.put([answer(reply=b"7")])

    def handle(task):
        contexts.append(contextvars.copy_context())
        (contexts[-1] if task.group == "inside" else contextvars.Context()).run(ledger.call, "other", 5)

    async def handle_async(task):
        await asyncio.to_thread(handle, task)

    def reason_of(group, is_step):
        stream.give(len(contexts) + 1, group, b"1", can_park=is_step)
        reason = stream.result().reason
        assert contexts[-1].run(ledger.call, "later", 5) == 7
        return reason

    worker = Worker(client, "t", "s", handle_async if is_async else handle)
    start(lambda: asyncio.run(worker.run_async()) if is_async else worker.run())
    stream = node.stream()
    assert (reason_of("inside", False), reason_of("elsewhere", True)) == ("", "")
    assert "use step.emit" in reason_of("inside", True)
    assert len(node.stored["other"]) == 2
