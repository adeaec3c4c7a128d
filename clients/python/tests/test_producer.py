import asyncio
import pickle
import sys
import threading
import time

import grpc
import grpc._channel
import pytest
from conftest import WAIT, Node, failure, lose, refuse

from seriatim import Client, Producer, SendsLostError, SeriatimError, _closing
from seriatim._sending import exchange, groups
from seriatim._transport import link
from seriatim.v1.message_pb2 import Message, TimerChange

CANCEL = TimerChange(name="x", cancel=True)


def block_until_failed(producer):
    while producer._pipeline._groups.pending:
        time.sleep(0.01)


def test_keeps_the_order_of_the_calls_within_the_limits_of_a_request(node, client):
    producer = Producer(client)
    producer.send("t", "first", "learns the limits")
    futures = [producer.submit("t", f"g{at % 7}", str(at)) for at in range(700)]
    assert [future.result(WAIT)[0].sequence for future in futures] == [at // 7 + 1 for at in range(700)]
    assert node.stored["g3"] == [b"%d" % at for at in range(3, 700, 7)]
    assert max(len(request.messages) for request in node.requests) <= 100
    assert (node.metadata["seriatim-cluster"], node.metadata["authorization"]) == ("ours", "Bearer secret")


def test_copies_the_data_and_combines_waiting_sends(node, client):
    producer, (arrived, release), value = Producer(client), node.hold(), bytearray(b"b")
    producer.submit("t", "g", "a")
    assert arrived.wait(WAIT)
    producer.submit("t", "g", value)
    value[0] = ord("c")
    producer.submit("t", "g", value, key="k", headers={"traceparent": "00"})
    release.set()
    producer.close()
    assert node.stored["g"] == [b"a", b"b", b"c"]
    last = node.requests[1].messages[1]
    assert (last.key, last.headers[0].name, last.headers[0].value) == (b"k", "traceparent", b"00")


def test_repeats_the_same_run_on_a_new_connection_after_a_lost_answer(node, client):
    producer, (arrived, release) = Producer(client), node.hold()
    node.after.append(lose)
    first = producer.submit("t", "g", "a")
    assert arrived.wait(WAIT)
    second = producer.submit("t", "g", "b")
    release.set()
    assert [one.result(WAIT)[0].sequence for one in (first, second)] == [1, 2]
    assert node.stored["g"] == [b"a", b"b"]
    assert node.peers[0] != node.peers[1]


def test_fails_over_to_the_next_endpoint(node):
    dead = Node()
    with Client([dead.address, node.address]) as client:
        dead.server.stop(0).wait()
        assert Producer(client).send("t", "g", "a")[0].sequence == 1


def test_halts_a_group_until_it_is_resumed(node, client):
    producer, (arrived, release) = Producer(client), node.hold()
    node.refused["g"] = "TOO_MANY_GROUPS"
    first = producer.submit("t", "g", "a")
    assert arrived.wait(WAIT)
    second = producer.submit("t", "g", "b")
    release.set()
    assert [failure(first), failure(second)] == [("TOO_MANY_GROUPS", "not-applied"), ("EARLIER_FAILED", "not-applied")]
    node.refused.clear()
    third = producer.submit("t", "g", "c")
    assert failure(third) == ("EARLIER_FAILED", "not-applied")
    assert [second.exception().retryable, third.exception().retryable] == [False, False]
    producer.resume_group("t", "g")
    producer.send("t", "g", "d")
    assert node.stored["g"] == [b"d"]


@pytest.mark.parametrize(("name", "retryable"), [(None, True), ("importer", False)])
def test_a_send_behind_a_conflict_is_retryable_unless_its_group_is_halted(node, client, name, retryable):
    producer, (arrived, release) = Producer(client, name=name), node.hold()
    conflict = producer.submit("t", "g", "a", expected_sequence=4)
    assert arrived.wait(WAIT)
    behind = producer.submit("t", "g", "b")
    release.set()
    assert (failure(behind)[0], behind.exception().retryable) == ("EARLIER_FAILED", retryable)
    assert failure(conflict)[0] == "SEQUENCE_CONFLICT"


def test_a_conflict_has_the_current_sequence_and_does_not_halt(node, client):
    producer = Producer(client)
    producer.send("t", "g", "a", "b", expected_sequence=0)
    error = producer.submit("t", "g", "c", expected_sequence=0).exception(WAIT)
    error = pickle.loads(pickle.dumps(error))  # As a process pool does.
    assert (error.code, error.current_sequence) == ("SEQUENCE_CONFLICT", 2)
    assert producer.send("t", "g", "c", expected_sequence=2)[0].sequence == 3


def test_a_run_that_timed_out_stays_ahead_of_later_sends(node, client):
    Producer(client).send("t", "other", "connects")
    producer, (arrived, release) = Producer(client, send_timeout=1), node.hold()
    node.after.append(lose)
    first = producer.submit("t", "g", "a")
    assert arrived.wait(WAIT)
    assert failure(first) == ("DEADLINE", "unknown")
    producer._pipeline.timeout = WAIT
    later = producer.submit("t", "g", "b")
    release.set()
    assert later.result(WAIT)[0].sequence == 2
    assert node.stored["g"] == [b"a", b"b"]


def test_a_refusal_after_an_unknown_attempt_is_unknown(node, client):
    producer = Producer(client)
    node.after.append(lose)
    node.before += [lambda _: None, lambda context: refuse(context, "UNAUTHENTICATED")]
    assert failure(producer.submit("t", "g", "a")) == ("UNAUTHENTICATED", "unknown")
    producer.resume_group("t", "g")
    assert producer.send("t", "g", "b")[0].sequence == 2


def test_takes_a_new_id_when_a_group_has_forgotten_it(node, client):
    producer = Producer(client)
    producer.send("t", "g", "a")
    node.last.clear()
    assert producer.send("t", "g", "b")[0].sequence == 2
    assert [request.producer_id for request in node.requests] == [1, 1, 2]


def test_forgets_idle_groups_without_reusing_a_sequence(node, client, monkeypatch):
    monkeypatch.setattr(groups, "GROUPS_MAX", 4)
    producer = Producer(client)
    for value in "ab":
        for group in range(20):
            producer.send("t", str(group), value)
    assert list(node.stored.values()) == [[b"a", b"b"]] * 20
    assert len(producer._pipeline._groups._groups) < 10


def test_a_bad_message_fails_no_earlier_send_and_no_other_group(node, client):
    producer = Producer(client)
    with producer._pipeline._lock:  # All sends get into one request.
        sends = [("g", "a"), ("g", "bad"), ("g", "c"), ("h", "d")]
        futures = [producer.submit("t", group, value) for group, value in sends]
    with pytest.raises(SendsLostError) as caught:
        producer.close()
    assert caught.value.counts == {"INVALID_MESSAGE": 1, "EARLIER_FAILED": 1}
    assert len(node.requests[0].messages) == 4
    assert [failure(one)[0] for one in futures[1:3]] == ["INVALID_MESSAGE", "EARLIER_FAILED"]
    assert node.stored == {"g": [b"a"], "h": [b"d"]}


@pytest.mark.parametrize(
    ("group", "values", "options", "code"),
    [
        ("", ["a"], {}, "INVALID_GROUP"),
        ("é" * 129, ["a"], {}, "INVALID_GROUP"),
        ("\ud800", ["a"], {}, "INVALID_GROUP"),
        ("g", [], {}, "INVALID_ARGUMENT"),
        ("g", ["a"], {"expected_sequence": -1}, "INVALID_ARGUMENT"),
        ("g", ["a"], {"expected": 1}, "INVALID_ARGUMENT"),
        ("g", ["a"], {"headers": {"": "x"}}, "INVALID_MESSAGE"),
        ("g", [bytes(1 << 20)], {}, "MESSAGE_TOO_LARGE"),
        ("g", [bytes(1 << 19)] * 8, {}, "BATCH_TOO_LARGE"),
        ("g", [bytes(5000)], {}, "BUFFER_FULL"),
        ("g", [], {"timers": [TimerChange(message=Message(value=bytes(5000)))]}, "BUFFER_FULL"),
    ],
    ids=range(11),
)
def test_refuses_at_the_call_and_does_not_halt(node, client, group, values, options, code):
    producer = Producer(client, buffer_bytes_max=4000)
    with pytest.raises(SeriatimError, match=code):
        producer.submit("t", group, *values, **options)
    for _ in range(10):
        producer.send("t", "g", "a")
    assert node.stored == {"g": [b"a"] * 10}


def test_asks_the_node_before_it_refuses_a_large_message(node, client):
    node.message_bytes_max = 3 << 20
    assert Producer(client).send("t", "g", bytes(2 << 20))[0].sequence == 1


def test_a_number_is_not_a_value_and_a_closed_producer_refuses(client):
    producer = Producer(client)
    with pytest.raises(TypeError):
        producer.submit("t", "g", 5)
    client.close()
    with pytest.raises(SeriatimError, match="CLOSED"):
        producer.submit("t", "g", "a")


def test_asyncio_keeps_the_order_of_the_calls_and_not_of_the_awaits(node, client):
    async def main():
        async with client:
            producer = Producer(client)
            futures = [producer.send_async("t", "g", value) for value in "abc"]
            futures[0].cancel()
            return [(await future)[0].sequence for future in reversed(futures[1:])]

    assert asyncio.run(main()) == [3, 2]
    assert node.stored["g"] == [b"a", b"b", b"c"]


def test_no_send_passes_a_failure_that_the_loop_has_not_seen(node, client):
    async def main():
        producer = Producer(client)
        first = producer.send_async("t", "g", "a", expected_sequence=5)
        block_until_failed(producer)
        errors = await asyncio.gather(first, producer.send_async("t", "g", "b"), return_exceptions=True)
        await producer.send_async("t", "g", "c")
        return [error.code for error in errors]

    assert asyncio.run(main()) == ["SEQUENCE_CONFLICT", "EARLIER_FAILED"]
    assert node.stored["g"] == [b"c"]


def test_a_cancelled_wait_lets_no_send_pass_the_other_failures(node, client):
    async def main():
        producer = Producer(client)
        with producer._pipeline._lock:
            first = producer.send_async("t", "g", "a", expected_sequence=5)
            second = producer.send_async("t", "g", "b")
        first.cancel()
        block_until_failed(producer)
        third = producer.send_async("t", "g", "c")
        second.cancel()
        code = third.exception().code  # It has failed at its call, so no later send can pass it unseen.
        await producer.send_async("t", "g", "d")
        return code

    assert asyncio.run(main()) == "EARLIER_FAILED"
    assert node.stored["g"] == [b"d"]
    with pytest.raises(SeriatimError, match="2 of the sends failed"):  # Nobody has read them.
        client.close()


def test_other_calls_retry_and_remember_an_unknown_outcome(node, client):
    node.before += [lose, lambda _: None, lose, lambda context: refuse(context, "TOPIC_EXISTS")]
    assert client.topic("t").create(partitions=2).created
    with pytest.raises(SeriatimError, match="TOPIC_EXISTS") as caught:
        client.topic("t").create()
    assert caught.value.unknown


def test_a_token_needs_tls_or_consent_beyond_loopback():
    # A client connects only at its first call.
    with pytest.raises(SeriatimError, match="allow_plaintext_token"):
        Client("127.0.0.1:1,node.invalid:1", token="secret")
    Client("node.invalid:1", token="secret", allow_plaintext_token=True).close()


def test_fails_at_once_if_a_limit_outlasts_the_timeout(node, client):
    node.before.append(lambda context: refuse(context, "LIMIT_EXCEEDED", retry_after_ms="99000"))
    error = Producer(client).submit("t", "g", "a").exception(WAIT)
    assert (error.code, error.unknown, error.retry_after_seconds) == ("LIMIT_EXCEEDED", False, 99)


def test_a_short_limit_fails_no_send_behind_a_run_that_timed_out(node, client):
    producer, (arrived, release) = Producer(client), node.hold()
    node.after.append(lose)
    node.before.append(lambda context: refuse(context, "LIMIT_EXCEEDED", retry_after_ms="10"))
    first = producer.submit("t", "g", "a")
    assert arrived.wait(WAIT)
    with producer._pipeline._lock:
        next(iter(producer._pipeline._groups.pending)).deadline = 0
        producer._pipeline._reportable.notify()
    assert failure(first) == ("DEADLINE", "unknown")
    later = producer.submit("t", "g", "b")
    release.set()
    assert later.result(WAIT)[0].sequence == 2


@pytest.mark.parametrize(("call", "longer"), [("send", 21), ("large send", 26), ("create", 21)])
def test_only_a_timeout_gives_the_next_attempt_more_time(node, client, monkeypatch, call, longer):
    timeouts, original = [], grpc._channel._UnaryUnaryMultiCallable.__call__

    def record(method, request, timeout, *rest):
        if type(request).__name__ in ("OrderedProduceRequest", "DeclareTopicRequest"):
            timeouts.append(timeout)
        return original(method, request, timeout, *rest)

    monkeypatch.setattr(grpc._channel._UnaryUnaryMultiCallable, "__call__", record)
    for module in (link, exchange):
        monkeypatch.setattr(module, "ATTEMPT_SECONDS_MIN", 20)
    node.before += [lose, lambda context: context.abort(grpc.StatusCode.DEADLINE_EXCEEDED, "slow"), lose, id]
    if call == "create":
        client.topic("t").create()
    else:
        Producer(client).send("t", "g", "a" if call == "send" else "a" * 320 * 1024)
    assert timeouts == [20, 20, longer, longer]


@pytest.mark.parametrize(("expected", "outcome"), [(0, "not-applied"), (2, "unknown")])
def test_a_conflict_after_a_lost_attempt_is_certain_if_the_group_has_passed(node, client, expected, outcome):
    producer = Producer(client)
    producer.send("t", "g", "a")
    node.before.append(lose)
    assert failure(producer.submit("t", "g", "b", expected_sequence=expected)) == ("SEQUENCE_CONFLICT", outcome)
    assert producer.send("t", "g", "c")[0].sequence == 2


def test_a_send_with_timers_has_its_own_run_and_a_retry_repeats_it(node, client):
    producer = Producer(client)
    node.after += [id, lose]
    with producer._pipeline._lock:
        producer.submit("t", "g", "a")
        producer.submit("t", "g", "b", timers=[change := TimerChange(name="y", after_ms=1), CANCEL])
        change.after_ms = 2
        placeholder = producer.submit("t", "g", timers=[CANCEL])
        producer.submit("t", "g", "c")
    producer.close()
    assert placeholder.result() == []
    node.requests[2].ClearField("run_ages_ms")
    assert node.requests.pop(1) == node.requests[1]
    assert [list(request.run_sequences) for request in node.requests] == [[1], [2], [3], [4]]
    changes = [[(one.after_ms, one.cancel, one.timers_only) for one in request.timers] for request in node.requests]
    assert changes == [[], [(1, False, False), (0, True, False)], [(0, True, True)], []]


@pytest.mark.parametrize("code", ["INVALID_TIMER", "INVALID_REQUEST"])
def test_a_refused_request_with_timers_fails_no_other_group(node, client, code):
    producer = Producer(client)
    node.before.append(lambda context: refuse(context, code))
    with producer._pipeline._lock:
        producer.submit("t", "g", timers=[CANCEL])
        other = producer.submit("t", "h", "a")
    assert other.result(WAIT)[0].sequence == 1
    assert len(node.requests[0].messages) == 2


def test_none_is_no_key(node, client):
    Producer(client).send("t", "g", "a", key=None)
    assert node.requests[0].messages[0].key == b""


@pytest.mark.parametrize("endpoints", ["http://127.0.0.1:1", "127.0.0.1", "127.0.0.1:1,", []])
def test_an_endpoint_is_a_host_and_a_port(endpoints):
    with pytest.raises(SeriatimError, match="host:port"):
        Client(endpoints)


def test_goes_on_after_a_callback_that_exits(node, client, caplog):
    producer, (_, release) = Producer(client), node.hold()
    producer.submit("t", "g", "a").add_done_callback(lambda _: sys.exit(1))
    later = producer.submit("t", "g", "b")
    release.set()
    assert later.result(WAIT)[0].sequence == 2
    assert "SystemExit" in caplog.text


@pytest.mark.parametrize("what", ["client", "producer"])
def test_a_callback_can_close_and_the_pending_sends_go_on(node, client, monkeypatch, what):
    monkeypatch.setattr(_closing, "CLOSE_SECONDS_MAX", 0.1)
    producer, (arrived, release), returned = Producer(client), node.hold(), threading.Event()
    close = client.close if what == "client" else producer.close
    producer.submit("t", "g", "a").add_done_callback(lambda _: (close(), returned.set()))
    assert arrived.wait(WAIT)
    later, (_, release_later) = producer.submit("t", "g", "b"), node.hold()
    release.set()
    assert returned.wait(WAIT)
    release_later.set()
    assert later.result(WAIT)[0].sequence == 2
    producer._pipeline._reporter.join(WAIT)
    assert not producer._pipeline._reporter.is_alive()


# The signal comes at a place where the main thread holds a lock.
INTERRUPTED = """
import threading
seriatim._closing.CLOSE_SECONDS_MAX = 0.1
signal.signal(signal.SIGTERM, lambda *_: (client.close(), sys.exit(0)))
producer = Producer(client)
future = producer.submit("t", "g", "a")
owner, name = {}
original = getattr(owner, name)
def interrupted(*args):
    if threading.current_thread() is threading.main_thread():
        setattr(owner, name, original)
        print(flush=True)
        signal.raise_signal(signal.SIGTERM)
    return original(*args)
setattr(owner, name, interrupted)
{}
"""


@pytest.mark.parametrize(
    ("place", "call"),
    [
        ("producer._pipeline._groups, 'add'", "producer.submit('t', 'g', 'b')"),
        ("future._condition, 'wait'", "future.result()"),
        ("seriatim._transport.link, 'require'", "client.admin.list_topics()"),
    ],
)
def test_a_signal_handler_can_close_and_the_exit_waits(node, program, place, call):
    _, release = node.hold()
    child = program(INTERRUPTED.format(place, call))
    child.stdout.readline()
    release.set()
    assert (child.wait(WAIT), child.stderr.read()) == (0, b"")
    assert node.stored["g"] == [b"a"]
