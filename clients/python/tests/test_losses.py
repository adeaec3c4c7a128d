import asyncio
import concurrent.futures
import contextvars
import pickle
import signal
import threading

import pytest
from conftest import WAIT, failure, lose, refuse

from seriatim import AsyncClient, Client, Producer, SendsLostError, SeriatimError
from seriatim._sending import pipeline
from seriatim._sending.losses import raise_if_any


def test_close_reports_the_pending_sends_that_fail_and_does_so_once(node, client):
    producer = Producer(client)
    node.refused["g"] = "TOO_MANY_GROUPS"
    with producer._pipeline._lock:
        for group in "ggh":
            producer.enqueue("t", group, "a").add_done_callback(lambda future: future.exception())
        closed = producer._pipeline.flush(closes=True)
    closed.ended.result(WAIT)
    with pytest.raises(SendsLostError) as caught:
        raise_if_any(producer._pipeline.tell(closed))
    error = pickle.loads(pickle.dumps(caught.value))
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


def expire_first(producer):
    with producer._pipeline._lock:
        next(iter(producer._pipeline._groups.pending)).deadline = 0
        producer._pipeline._reportable.notify()


def test_a_flush_hides_no_failure_from_the_caller_that_has_enqueued(node, client):
    node.refused["g"] = "TOO_MANY_GROUPS"
    client.topic("t").enqueue("g", b"a")
    with concurrent.futures.ThreadPoolExecutor(1) as other:
        assert isinstance(other.submit(client.flush).exception(WAIT), SendsLostError)
        other.submit(client.flush).result(WAIT)
    with pytest.raises(SendsLostError):
        client.flush()
    client.flush()


def test_a_flush_does_not_report_the_send_that_another_caller_awaits(node, client):
    async def main():
        topic = AsyncClient(node.address).topic("t")
        with topic._producer._pipeline._lock:
            both = asyncio.gather(topic.send("g", b"a"), topic.flush(), return_exceptions=True)
            await asyncio.sleep(0)
        return await both

    node.refused["g"] = "TOO_MANY_GROUPS"
    error, flushed = asyncio.run(main())
    assert (error.code, flushed) == ("TOO_MANY_GROUPS", None)


def test_a_callback_that_reads_no_result_hides_no_loss(node, client):
    node.refused["g"], called = "NOT_A_KNOWN_CODE", threading.Event()
    client.topic("t").enqueue("g", b"a").add_done_callback(lambda _: called.set())
    assert called.wait(WAIT)
    with pytest.raises(SeriatimError, match="EARLIER_FAILED"):
        client.topic("t").enqueue("g", b"b")
    with pytest.raises(SendsLostError) as caught:
        client.close()
    assert caught.value.lost == 1


def test_the_failure_of_a_cancelled_send_is_a_loss(node):
    async def main():
        async with AsyncClient(node.address) as client:
            _, release = node.hold()
            sending = asyncio.create_task(client.topic("t").send("g", b"a"))
            await asyncio.sleep(0)
            sending.cancel()
            await asyncio.wait([sending])
            release.set()
            await asyncio.wrap_future(client._blocking._producer()._pipeline.flush().ended)

    node.refused["g"] = "TOO_MANY_GROUPS"
    with pytest.raises(SendsLostError):
        asyncio.run(main())


def test_enqueue_passes_no_timeout_silently_and_a_repeat_is_not_advised(node, client):
    producer, (arrived, release) = Producer(client), node.hold()
    first = producer.enqueue("t", "g", "a")
    assert arrived.wait(WAIT)
    expire_first(producer)
    concurrent.futures.wait([first], WAIT)
    release.set()
    with pytest.raises(SeriatimError, match="EARLIER_FAILED"):
        producer.enqueue("t", "g", "b")
    with pytest.raises(SendsLostError) as caught:
        producer.flush()
    assert (caught.value.retryable, caught.value.first.retryable) == (False, False)
    assert producer.enqueue("t", "g", "b").result(WAIT)[0].sequence == 2


def test_a_timeout_halts_a_named_producer_until_its_position_is_certain(node, client):
    producer, (arrived, release) = Producer(client, name="importer"), node.hold()
    node.after.append(lose)
    first = producer.enqueue("t", "g", "a")
    assert arrived.wait(WAIT)
    expire_first(producer)
    assert failure(first) == ("DEADLINE", "unknown")
    producer._pipeline.timeout = 0.001
    with pytest.raises(SeriatimError, match="DEADLINE"):
        producer.positions("t", ["g"])
    producer._pipeline.timeout = WAIT
    with pytest.raises(SeriatimError, match="EARLIER_FAILED"):
        producer.enqueue("t", "g", "b")
    release.set()
    assert producer.positions("t", ["g"])[0].last_producer_sequence == 1
    assert producer.send("t", "g", "b")[0].sequence == 2


def test_callers_that_leave_cannot_overfill_the_buffer_without_limit(node, client, monkeypatch):
    async def main():
        producer, (_, release) = Producer(client, buffer_bytes_max=1), node.hold()
        waiting = asyncio.create_task(producer.enqueue_async("t", "g", "a"))
        await asyncio.sleep(0)
        waiting.cancel()
        asyncio.get_running_loop().call_soon(release.set)
        await producer.enqueue_async("t", "g", "b")

    monkeypatch.setattr(pipeline, "OVERFILL_BYTES_MAX", 1, raising=False)
    with pytest.raises(SeriatimError, match="BUFFER_FULL"):
        asyncio.run(main())


def test_close_in_a_callback_only_logs_the_loss(node, client, caplog):
    producer, returned = Producer(client), concurrent.futures.Future()
    node.refused["g"] = "TOO_MANY_GROUPS"
    concurrent.futures.wait([producer.submit("t", "g", "a")], WAIT)
    returned.add_done_callback(lambda _: producer.close())
    returned.set_result(None)
    assert "exception calling callback" not in caplog.text


def test_a_producer_that_is_made_while_its_client_closes_takes_no_send(node):
    async def main():
        client, (_, release) = AsyncClient(node.address), node.hold()
        await client.topic("t").enqueue("g", b"a")
        closing = asyncio.create_task(client.close())
        await asyncio.sleep(0)
        release.set()
        with pytest.raises(SeriatimError, match="CLOSED"):
            Producer(client).submit("t", "h", "a")
        await closing

    asyncio.run(main())


@pytest.mark.parametrize("code", ["TOO_MANY_GROUPS", "SEQUENCE_CONFLICT"])
def test_close_reports_an_unread_failure_of_submit_that_has_a_callback(node, client, code):
    producer, node.refused["g"] = Producer(client), code
    producer.submit("t", "g", "a").add_done_callback([].append)
    with pytest.raises(SendsLostError, match=code):
        producer.close()


@pytest.mark.parametrize("parameters", ["number, frame", "*_"])
def test_close_in_a_signal_handler_only_logs_the_loss(node, program, parameters):
    node.refused["g"] = "TOO_MANY_GROUPS"
    child = program(f"""
Producer(client).submit("t", "g", "a")
def end({parameters}):
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    client.close()
    sys.exit(7)
signal.signal(signal.SIGTERM, end)
signal.raise_signal(signal.SIGTERM)
""")
    assert child.wait(WAIT) == 7
    assert b"1 of the sends failed" in child.stderr.read()


def test_close_only_logs_in_a_signal_handler_that_deletes_its_arguments(node, program):
    node.refused["g"] = "TOO_MANY_GROUPS"
    child = program("""
Producer(client).submit("t", "g", "a")
def end(number, frame):
    del number, frame
    client.close()
    sys.exit(7)
signal.signal(signal.SIGTERM, end)
signal.raise_signal(signal.SIGTERM)
""")
    assert child.wait(WAIT) == 7


def test_close_works_where_a_signal_has_the_number_0_as_on_windows(node, client, monkeypatch):
    future = Producer(client).submit("t", "g", "a")
    with monkeypatch.context() as patch:
        patch.setattr(signal, "Signals", [0])
        client.close()
    assert future.result(0)[0].sequence == 1


def test_an_ordinary_call_of_a_signal_handler_raises_the_loss(node, client):
    def shutdown(*_):
        client.close()

    node.refused["g"] = "TOO_MANY_GROUPS"
    client.topic("t").enqueue("g", b"a")
    before = signal.signal(signal.SIGTERM, shutdown)
    try:
        with pytest.raises(SendsLostError):
            shutdown()
    finally:
        signal.signal(signal.SIGTERM, before)


@pytest.mark.parametrize("end", ["flush_async", "close_async"])
@pytest.mark.parametrize("use", ["callback", "late callback", "removed callback", "cancel"])
def test_an_unread_failure_of_send_async_reaches_flush_and_close(node, client, use, end):
    async def main():
        producer = Producer(client)
        future = producer.send_async("t", "g", "a")
        if use in ("callback", "removed callback"):
            future.add_done_callback(id)
        if use == "removed callback":
            future.remove_done_callback(id)
        if use == "cancel":
            future.cancel()
        await asyncio.wrap_future(producer._pipeline.flush().ended)
        if use == "late callback":
            future.add_done_callback(id)
        try:
            await getattr(producer, end)()
        except SendsLostError as error:
            return error.lost
        return 0

    node.refused["g"] = "TOO_MANY_GROUPS"
    assert asyncio.run(main()) == 1


def test_a_callback_of_send_async_has_the_context_of_the_code_that_adds_it(node, client):
    async def main():
        tenant, seen = contextvars.ContextVar("tenant", default=None), asyncio.Future()
        future = Producer(client).send_async("t", "g", "a")
        tenant.set("a")
        future.add_done_callback(lambda _: seen.set_result(tenant.get()))
        return await seen

    assert asyncio.run(main()) == "a"


def test_a_halted_named_producer_says_where_to_go_on(node, client):
    producer = Producer(client, name="importer")
    with pytest.raises(SeriatimError, match="MESSAGE_TOO_LARGE"):
        producer.enqueue("t", "g", bytes(2 << 20))
    with pytest.raises(SeriatimError, match="`positions` and go on from its count"):
        producer.enqueue("t", "g", "b")
