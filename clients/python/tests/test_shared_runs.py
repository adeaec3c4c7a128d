import threading

import pytest
from conftest import WAIT, failure, lose, refuse

from seriatim import Producer
from seriatim._sending.futures import ThreadFuture
from seriatim.v1 import broker_pb2 as api


@pytest.fixture
def producer(node, client):
    producer = Producer(client)
    producer.send("t", "other", "gets the identity")
    node.requests.clear()
    return producer


def send_parts(producer, values, **options):
    with producer._pipeline._lock:
        return [producer.submit("t", "g", value, id=value, **options) for value in values]


def add_call(producer, value, **options):
    call = producer._make("t", "g", [value], {"id": value, **options}, ThreadFuture())
    call.subscription, call.halts = "s", False
    producer._add_awaited(call)
    return call


def sent(node):
    return ["".join(message.value.decode() for message in request.messages) for request in node.requests]


def judge(node, repeat, reused):
    response = api.OrderedProduceResponse(partitions=[0] * 4, offsets=[0] * 4, sequences=[7] * 4)
    response.statuses.extend([api.MESSAGE_STATUS_NOT_APPLIED] * 4)
    response.statuses[repeat] = api.MESSAGE_STATUS_REPEAT
    response.partition_errors.add(
        code="ID_REUSED", not_applied=True, message_indexes=[reused], first_receipt={"sequence": 9}
    )
    node.verdicts.append(response)


def test_a_shared_run_ends_at_an_equal_id_a_condition_or_another_kind_of_send(node, producer):
    with producer._pipeline._lock:
        send_parts(producer, "ab")
        plain = producer.submit("t", "g", "c", "d")
        send_parts(producer, "a")
        send_parts(producer, "e", expected_sequence=5)
        send_parts(producer, "fg", independent=True)
        send_parts(producer, "h")
    producer.flush()
    first = node.requests[0]
    assert sent(node) == ["abcd", "a", "e", "fg", "h"]
    assert (first.run_ids, first.run_parts, first.part_lengths, first.part_ids) == ([], [3], [1, 1, 2], ["a", "b", ""])
    assert [receipt.sequence for receipt in plain.result()] == [3, 4]


@pytest.mark.parametrize("outcome", ["not-applied", "unknown"])
def test_no_ordered_part_overtakes_a_reused_id(node, producer, outcome):
    if outcome == "unknown":
        node.before.append(lose)
    judge(node, repeat=1, reused=2)
    new, repeat, reused, behind, waiting = send_parts(producer, "abcdd")
    receipts = new.result(WAIT) + repeat.result(WAIT)
    assert [(one.sequence, one.duplicate) for one in receipts] == [(1, False), (7, True)]
    assert (failure(reused), reused.exception().first_receipt.group) == (("ID_REUSED", outcome), "g")
    assert (failure(behind), behind.exception().first_receipt) == (("EARLIER_FAILED", outcome), None)
    assert failure(waiting) == ("EARLIER_FAILED", "not-applied")
    producer.send("t", "g", "e")
    assert (sent(node)[-3:], node.requests[-2].run_parts) == (["abcd", "a", "e"], [1])


def test_independent_parts_pass_a_reused_id(node, producer):
    judge(node, repeat=2, reused=0)
    reused, *others = send_parts(producer, "abcd", independent=True)
    assert failure(reused) == ("ID_REUSED", "not-applied")
    assert [one.result(WAIT)[0].sequence for one in others] == [1, 7, 2]
    assert sent(node) == ["abcd", "bd"]


@pytest.mark.parametrize("code", ["INVALID_MESSAGE", "TOO_MANY_GROUPS"])
def test_only_the_parts_of_a_refused_run_try_alone(node, producer, code):
    node.before += [lambda context: refuse(context, code)] * 2
    bad, *_, last = send_parts(producer, "abac", independent=True)
    assert (failure(bad), last.result(WAIT)[0].sequence) == ((code, "not-applied"), 3)
    assert sent(node) == ["ab", "a", "b", "ac"]


@pytest.mark.parametrize("independent", [False, True])
def test_all_parts_fail_if_a_refused_run_might_be_stored(node, producer, independent):
    node.before += [lose, lambda context: refuse(context, "PERMISSION_DENIED")]
    sends = send_parts(producer, "ab", independent=independent)
    assert [failure(one) for one in sends] == [("PERMISSION_DENIED", "unknown")] * 2
    assert bool(producer._pipeline._groups.halted) != independent


def test_independent_parts_that_might_be_stored_try_one_at_a_time(node, producer):
    node.before.append(lose)
    bad, *others = send_parts(producer, ["bad", "x", "y"], independent=True)
    assert failure(bad) == ("INVALID_MESSAGE", "unknown")
    assert [one.result(WAIT)[0].sequence for one in others] == [1, 2]
    assert sent(node)[-4:] == ["badxy", "bad", "x", "y"]
    assert len({request.producer_id for request in node.requests}) == 1


def test_ordered_parts_that_might_be_stored_try_one_at_a_time(node, producer):
    node.before.append(lose)
    ahead, bad, behind = send_parts(producer, ["x", "bad", "y"])
    assert ahead.result(WAIT)[0].sequence == 1
    assert (failure(bad), failure(behind)) == (("INVALID_MESSAGE", "not-applied"), ("EARLIER_FAILED", "not-applied"))


@pytest.mark.parametrize(
    ("independent", "is_lost", "retry"), [(False, True, "abc"), (False, False, "a"), (True, False, "ac")]
)
def test_a_withdrawn_call_stays_only_in_a_run_that_might_be_stored(node, producer, independent, is_lost, retry):
    arrived, release = threading.Event(), threading.Event()
    end = lose if is_lost else lambda context: refuse(context, "OVERLOADED")
    node.before.append(lambda context: (arrived.set(), release.wait(WAIT), end(context)))
    with producer._pipeline._lock:
        ahead, call, behind = (add_call(producer, value, independent=independent) for value in "abc")
    assert arrived.wait(WAIT)
    assert producer._pipeline.withdraw(call).outcome == "unknown"
    release.set()
    ahead.future.result(WAIT)
    error = behind.future.exception(WAIT)
    assert (sent(node), error and error.code) == (["abc", retry], None if "c" in retry else "EARLIER_FAILED")


def test_a_call_that_is_withdrawn_before_its_request_is_never_sent(node, producer, monkeypatch):
    def withdraw(*_):
        producer._pipeline.withdraw(call)

    monkeypatch.setattr(producer._pipeline.exchange.reply_checks, "problem", withdraw)
    with producer._pipeline._lock:
        ahead, call, behind = (add_call(producer, value) for value in "abc")
    ahead.future.result(WAIT)
    assert failure(call.future) == ("DEADLINE", "not-applied")
    assert (failure(behind.future), sent(node)) == (("EARLIER_FAILED", "not-applied"), ["a"])


def test_checks_the_subscription_of_each_call_in_a_run(node, producer):
    node.reply_check = "UNKNOWN_SUBSCRIPTION"
    with producer._pipeline._lock:
        send_parts(producer, "a")
        call = add_call(producer, "b")
    assert (failure(call.future), sent(node)) == (("UNKNOWN_SUBSCRIPTION", "not-applied"), ["a"])


def test_the_parts_of_a_run_that_may_not_be_shared_go_on_without_a_pause(node, producer, monkeypatch):
    monkeypatch.setattr("seriatim._sending.groups.pause_seconds", lambda failures: 10 * WAIT)
    node.before.append(lambda context: refuse(context, "BATCH_TOO_LARGE"))
    assert [one.result(WAIT)[0].sequence for one in send_parts(producer, "ab")] == [1, 2]
    assert sent(node) == ["ab", "a", "b"]
