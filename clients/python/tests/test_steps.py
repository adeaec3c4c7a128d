from dataclasses import dataclass
from datetime import UTC, datetime

import pytest

from seriatim import SeriatimError, Step, WorkerState
from seriatim.v1 import work_pb2 as api
from seriatim.v1.message_pb2 import Effects


@dataclass
class Account:
    cents: int


@pytest.fixture
def stream(node, client, start):
    def book(step: Step[int, Account, str]) -> None:
        account = step.state or Account(0)
        account.cents += step.value
        step.set_state(account if account.cents else None)
        account.cents = -1  # The effects are copies.
        step.emit(client.topic("mails", str), "ann", step.message.timestamp.isoformat())
        step.set_timer("fee", -1, at=datetime(2030, 1, 1, tzinfo=UTC), key="k")
        step.cancel_timer("old")
        step.reply("booked")

    ledger = client.topic("t", int).subscription("s", state=Account, reply=str)
    start(ledger.worker(book).run)
    return node.stream()


@pytest.mark.parametrize("is_step", [True, False])
def test_encodes_the_effects(stream, is_step):
    stream.give(1, "g", b"5", state=b'{"cents":2}', can_park=is_step)
    assert stream.result().effects == Effects(
        state=b'{"cents":7}',
        emits=[{"topic": "mails", "message": {"message_group": "ann", "value": b"1970-01-01T00:00:00.001000+00:00"}}],
        timers=[
            {"name": "fee", "at_ms": 1893456000000, "message": {"value": b"-1", "key": b"k"}},
            {"name": "old", "cancel": True},
        ],
        replies=[{"sequence": 1, "value": b"booked"}] * is_step,
    )


def test_none_removes_the_state(stream):
    stream.give(1, "g", b"-2", state=b'{"cents":2}')
    effects = stream.result().effects
    assert (effects.state, effects.clears_state) == (b"", True)


@pytest.mark.parametrize(
    ("value", "state", "can_park", "outcome", "reason"),
    [
        (b'"five"', b"", True, api.TASK_OUTCOME_REJECTED, "message 1"),
        (b"5", b"{}", True, api.TASK_OUTCOME_PARKED, "Account lacks cents"),
        (b"5", b"{}", False, api.TASK_OUTCOME_REJECTED, "Account lacks cents"),
    ],
)
def test_what_cannot_be_decoded_reaches_no_handler(stream, value, state, can_park, outcome, reason):
    stream.give(1, "g", value, state=state, can_park=can_park)
    result = stream.result()
    assert (result.outcome, result.effects) == (outcome, Effects())
    assert reason in result.reason


def test_a_passing_error_of_a_codec_is_an_ordinary_failure(node, client, start):
    class Registry:
        def encode(self, value):
            return value

        def decode(self, data):
            raise ConnectionError

    worker = client.topic("t", Registry()).subscription("s").worker(print)
    start(worker.run)
    stream = node.stream()
    stream.give(1, "g", b"a")
    assert stream.result().outcome == api.TASK_OUTCOME_FAILED
    stream.end("UNKNOWN_SUBSCRIPTION")
    with pytest.raises(SeriatimError, match="UNKNOWN_SUBSCRIPTION"):
        worker.wait()
    assert worker.status.state == WorkerState.STOPPED


def test_a_step_can_mark_its_reply_as_a_refusal(node, client, start):
    steps = client.topic("t").subscription("s", state=bytes)
    start(steps.worker(lambda step: step.reply(b"", refused=step.group == "no")).run)
    stream = node.stream()
    for number, group in enumerate(["yes", "no"], 1):
        stream.give(number, group, b"a", can_park=True)
        assert [reply.refused for reply in stream.result().effects.replies] == [group == "no"]


def test_shares_a_timer(node, client, start):
    steps = client.topic("t").subscription("s", state=bytes)
    start(steps.worker(lambda step: step.set_timer("a", b"", after=1, shared=True)).run)
    stream = node.stream()
    stream.give(1, "g", b"a", can_park=True)
    assert [timer.shared for timer in stream.result().effects.timers] == [True]
