"""The conveniences that the conformance run does not reach, on a real node."""

import asyncio
from datetime import timedelta

import pytest

from seriatim import FOREVER, CallError, Difference, Reject, SeriatimError, Timer
from seriatim.admin import GroupResolution, GroupState, StateChoice, WaitKind
from seriatim.testing import AsyncTestBroker, TestBroker

MINUTE = timedelta(minutes=1)


def test_manages_topics_timers_and_groups(seriatim_broker: TestBroker) -> None:
    numbers = seriatim_broker.client.topic("numbers", int)
    assert numbers.create(partitions=2, retention=30 * MINUTE).created
    with pytest.raises(SeriatimError, match="TOPIC_EXISTS"):
        numbers.create(retention=60 * MINUTE)
    assert numbers.ensure(retention=60 * MINUTE).changed == [Difference("retention", 30 * MINUTE, 60 * MINUTE)]
    assert numbers.create(partitions=1).kept == [Difference("partitions", 2, 1)]
    assert numbers.describe().retention == 60 * MINUTE
    altered = numbers.alter(partitions=3, id_window=20 * MINUTE, auto_balance=True)
    assert (altered.partitions, altered.id_window, altered.auto_balance) == (3, 20 * MINUTE, 1)

    first = numbers.send("a", 1, timers=[Timer("soon", 2, after=MINUTE)])
    numbers.set_timer("b", Timer("never", 3, at=seriatim_broker.now() + 2 * MINUTE))
    assert [timer.name for timer in numbers.timers().timers] == ["soon", "never"]
    assert [numbers.cancel_timer("b", "never") for _ in range(2)] == [True, False]
    with numbers.follow(after={first.partition: first.offset}) as reader:
        seriatim_broker.advance(3 * MINUTE)
        fired = reader.get(30)
    assert fired.timer
    assert (fired.value, fired.timer.name, fired.timer.due) == (2, "soon", fired.timestamp)
    assert [route.last_sequence for route in numbers.groups(prefix="a")] == [2]


def test_repairs_groups_and_states(seriatim_broker: TestBroker) -> None:
    numbers = seriatim_broker.client.topic("numbers", int)
    sums = numbers.subscription("sums", state=int)
    numbers.create()
    assert sums.create(start_time=seriatim_broker.now() - MINUTE).created
    assert sums.ensure(retry_for=FOREVER).changed == [Difference("retry_for", 60 * MINUTE, FOREVER)]
    assert sums.alter(retry_for=None).steps
    assert sums.alter(max_deliveries=2, lease=MINUTE).lease == MINUTE

    def add(step):
        if step.value < 0:
            raise Reject("negative")
        step.set_state((step.state or 0) + step.value)

    seriatim_broker.start_worker(sums.worker(add))
    for group in "ab":
        numbers.enqueue_batch(group, [1, -1, 2])
    seriatim_broker.drain()
    assert [(one.group, one.kind) for one in sums.waiting_groups()] == [("a", WaitKind.PARKED), ("b", WaitKind.PARKED)]
    sums.set_state("a", 100, why="a correction")
    sums.replace("a", 10, headers={"by": "hand"})
    sums.resolve("b", GroupResolution.SKIP, head_sequence=sums.explain("b").head_sequence)
    seriatim_broker.drain()
    assert dict(sums.states()) == {"a": 112, "b": 3}

    sums.pause("b")
    assert sums.rewind("b", 3, state=StateChoice.CLEAR) == 1
    assert sums.explain("b").state is GroupState.PAUSED
    sums.resume("b")
    seriatim_broker.drain()
    assert (sums.state("b"), sum(one.unsettled for one in sums.describe().partitions)) == (2, 0)


def test_awaits_many_calls_across_a_restart(seriatim_async_broker: AsyncTestBroker) -> None:
    async def double(step):
        step.reply(2 * step.value)

    async def main() -> None:
        numbers = seriatim_async_broker.client.topic("numbers", int)
        doubles = numbers.subscription("doubles", reply=int)
        await numbers.create()
        await doubles.create()
        with pytest.raises(CallError, match="DEADLINE") as caught:
            await doubles.call("early", 21, timeout=2)
        async with seriatim_async_broker.running(doubles.worker(double, concurrency=64)):
            await seriatim_async_broker.restart()
            replies = await asyncio.gather(*(doubles.call(str(number), number) for number in range(1500)))
            assert replies == list(range(0, 3000, 2))
            assert await doubles.wait_for_reply(caught.value.receipt) == 42
        assert len([route async for route in numbers.groups()]) == 1501

    asyncio.run(main())


def test_the_async_broker_needs_no_fixture() -> None:
    async def main() -> None:
        async with AsyncTestBroker() as broker:
            before = await broker.now()
            assert await broker.advance(MINUTE) >= before + MINUTE

    asyncio.run(main())
