import asyncio
import concurrent.futures
import pickle

import pytest
from conftest import WAIT, refuse

from seriatim import AsyncClient, Client, Producer, SendsLostError, SeriatimError


def test_close_reports_the_pending_sends_that_fail_and_does_so_once(node, client):
    producer = Producer(client)
    node.refused["g"] = "TOO_MANY_GROUPS"
    with producer._pipeline._lock:
        for group in "ggh":
            producer.submit("t", group, "a").add_done_callback(lambda _: None)
        closed = producer._pipeline.flush(closes=True)
    error = pickle.loads(pickle.dumps(closed.exception(WAIT)))
    assert (error.code, error.lost, error.outcome) == ("TOO_MANY_GROUPS", 2, "not-applied")
    producer.close()


@pytest.mark.parametrize(("looks", "lost"), [(0, 2), (1, 1), (2, 0)])
def test_flush_reports_only_earlier_failures_that_nobody_has_looked_at(node, client, looks, lost):
    producer = Producer(client)
    node.refused.update(g="TOO_MANY_GROUPS", h="TOO_MANY_GROUPS")
    futures = [producer.submit("t", group, "a") for group in "gh"]
    concurrent.futures.wait(futures, WAIT)
    for future in futures[:looks] * 2:
        future.exception()
    reported = 0
    try:
        client.flush()
    except SendsLostError as error:
        reported = error.lost
    assert reported == lost


def test_a_send_that_has_raised_is_not_lost(node, client):
    node.refused["g"] = "TOO_MANY_GROUPS"
    for code in ("TOO_MANY_GROUPS", "EARLIER_FAILED"):
        with pytest.raises(SeriatimError, match=code):
            client.topic("t").send("g", b"a")
    client.close()


def test_lost_sends_do_not_hide_the_exception_of_the_block(node):
    node.refused["g"] = "TOO_MANY_GROUPS"

    def program():
        with Client(node.address) as client:
            client.topic("t").enqueue("g", b"a")
            raise KeyError

    with pytest.raises(KeyError) as caught:
        program()
    assert "1 of the sends failed" in caught.value.__notes__[0]


def test_asyncio_reports_only_the_sends_that_nobody_has_awaited(node):
    node.refused.update(g="TOO_MANY_GROUPS", h="TOO_MANY_GROUPS")

    async def main():
        async with AsyncClient(node.address) as client:
            with pytest.raises(SeriatimError, match="TOO_MANY_GROUPS"):
                await client.topic("t").send("g", b"a")
            await client.topic("t").enqueue("h", b"a")

    with pytest.raises(SendsLostError) as caught:
        asyncio.run(main())
    assert caught.value.lost == 1


def test_a_cancelled_flush_leaves_the_losses_to_the_next_one(node, client):
    async def main():
        producer, (_, release) = Producer(client), node.hold()
        node.after.append(lambda context: refuse(context, "UNKNOWN_TOPIC"))
        producer.submit("t", "g", "a")
        flushing = asyncio.create_task(producer.flush_async())
        await asyncio.sleep(0)
        flushing.cancel()
        await asyncio.wait([flushing])
        release.set()
        await producer.flush_async()

    with pytest.raises(SendsLostError, match="UNKNOWN_TOPIC"):
        asyncio.run(main())
