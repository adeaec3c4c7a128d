import asyncio
import pickle

import pytest
from conftest import WAIT

from seriatim import AsyncClient, CallError, Receipt, SeriatimError
from seriatim.v1.subscription_pb2 import AwaitRepliesResponse


def answer(**fields):
    return AwaitRepliesResponse(places=[0], answers=[fields])


@pytest.fixture
def ledger(node, client):
    node.feature_level = 9
    return client.topic("t", int).subscription("s", reply=int)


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


@pytest.mark.parametrize(("level", "code"), [(8, "UNSUPPORTED"), (9, "INVALID_SUBSCRIPTION")])
def test_stores_nothing_if_no_reply_can_come_and_halts_nothing(node, client, ledger, level, code):
    node.feature_level, node.reply_check = level, code
    with pytest.raises(SeriatimError, match=code) as caught:
        ledger.call("g", 5)
    assert (type(caught.value), caught.value.outcome) == (SeriatimError, "not-applied")
    assert client.topic("t").send("g", b"a").sequence == 1


def test_a_call_keeps_its_place_among_sends(node):
    node.feature_level = 9
    node.scripts.put([answer(reply=b"ok")])

    async def main():
        async with AsyncClient(node.address) as client, asyncio.timeout(WAIT):
            topic = client.topic("t")
            await asyncio.gather(topic.send("g", b"a"), topic.subscription("s").call("g", b"b"), topic.send("g", b"c"))

    asyncio.run(main())
    assert node.stored["g"] == [b"a", b"b", b"c"]


@pytest.mark.parametrize("receipt", [Receipt(0, 0, 1), Receipt(-1, 0, 1, group="g"), Receipt(0, 0, 0, group="g")])
def test_a_wrong_receipt_reaches_no_node(ledger, receipt):
    with pytest.raises(SeriatimError, match="INVALID_ARGUMENT"):
        ledger.wait_for_reply(receipt)
