import asyncio
import logging
import queue

import pytest
from conftest import WAIT, lose

from seriatim import AsyncClient, InvalidArgumentError, SeriatimError
from seriatim.v1.subscription_pb2 import CancelMessagesRequest
from seriatim.v1.work_pb2 import WorkResponse


def test_repeats_only_a_cancel_with_a_sequence(node, client):
    subscription = client.topic("t").subscription("s")
    node.before.append(lose)
    assert subscription.cancel("g", up_to=3, route_epoch=7, who="me") == 2
    wanted = CancelMessagesRequest(topic="t", name="s", group="g", up_to=3, route_epoch=7, who="me")
    assert list(node.asked.queue) == [wanted, wanted]
    node.before.append(lose)
    with pytest.raises(SeriatimError) as raised:
        subscription.cancel("g")
    assert raised.value.unknown
    assert list(node.asked.queue)[2:] == [CancelMessagesRequest(topic="t", name="s", group="g", all=True)]


@pytest.mark.parametrize("which", [{"up_to": None}, {"up_to": 0}, {"route_epoch": 1}, {"up_to": 1, "all": True}])
def test_a_lost_sequence_never_cancels_all(node, client, which):
    with pytest.raises(InvalidArgumentError):
        client.topic("t").subscription("s").cancel("g", **which)
    assert node.asked.empty()


def test_cancels_with_asyncio(node):
    async def main():
        async with AsyncClient(node.address) as client:
            return await client.topic("t").subscription("s").cancel("g", up_to=1)

    assert asyncio.run(main()) == 2


@pytest.mark.parametrize("is_async", [False, True])
def test_a_handler_can_tell_a_cancel_from_a_lost_lease(node, client, start, caplog, is_async):
    events = queue.Queue()

    def handle(delivery):
        events.put("began")
        delivery.cancelled.wait(WAIT)
        events.put(delivery.message_cancelled)
        raise InterruptedError

    async def handle_async(delivery):
        events.put("began")
        try:
            await asyncio.Event().wait()
        finally:
            events.put(delivery.message_cancelled)

    worker = client.topic("t").subscription("s").worker(handle_async if is_async else handle)
    start(lambda: asyncio.run(worker.run_async()))
    stream = node.stream()
    for number, cancelled in enumerate([[1], []], 1):
        stream.give(number, "g", b"a")
        assert events.get(timeout=WAIT) == "began"
        stream.responses.put(WorkResponse(lost_tasks=[number], cancelled_tasks=cancelled))
        assert events.get(timeout=WAIT) is bool(cancelled)
        stream.result()
        stream.heartbeat()
        assert sum(record.levelno >= logging.WARNING for record in caplog.records) == (0 if cancelled else 1)
