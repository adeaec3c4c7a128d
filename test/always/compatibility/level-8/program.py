"""Written for commit cb7c6bed."""

import asyncio
import os

from seriatim import Client, Postpone, Producer, Reject, SeriatimError, Task, Worker
from seriatim.v1.broker_pb2 import ListTimersRequest
from seriatim.v1.broker_pb2_grpc import BrokerStub
from seriatim.v1.message_pb2 import Message, TimerChange
from seriatim.v1.subscription_pb2 import POISON_POLICY_SKIP

ORDERS, DEAD, ACCOUNTS, BALANCES = (f"python-8-{name}" for name in ("orders", "dead", "accounts", "balances"))


def timer(name: str, after_ms: int, value: bytes) -> TimerChange:
    return TimerChange(name=name, after_ms=after_ms, message=Message(value=value))


def pending_timers(client: Client, topic: str) -> list[str]:
    found = client.call(lambda channel: BrokerStub(channel).ListTimers, ListTimersRequest(topic=topic))
    return [one.name for one in found.timers]


def first_values(client: Client, topic: str, count: int) -> list[bytes]:
    client.create_subscription(topic, "check")
    values: dict[int, bytes] = {}

    def collect(task: Task) -> None:
        values.update((message.sequence, message.value) for message in task.messages)
        if len(values) >= count:
            worker.stop()

    worker = Worker(client, topic, "check", collect, messages_per_task=10)
    worker.run(signals=False)
    return list(values.values())


def send_orders(client: Client, producer: Producer) -> None:
    unpaid = timer("unpaid", 3_600_000, b"expired")
    [created] = producer.send(ORDERS, "a", "created", key="k", headers={"from": "shop"}, timers=[unpaid])
    assert (created.partition, created.sequence) == (0, 1)
    assert pending_timers(client, ORDERS) == ["unpaid"]
    try:
        producer.send(ORDERS, "a", "twice", expected_sequence=0)
        raise AssertionError("the send has no conflict")
    except SeriatimError as error:
        refusal = (error.code, error.outcome, error.current_sequence)
    assert refusal == ("SEQUENCE_CONFLICT", "not-applied", 1)
    producer.resume_group(ORDERS, "a")
    paid = producer.submit(ORDERS, "a", "paid", b"bad", timers=[TimerChange(name="unpaid", cancel=True)])
    assert [receipt.sequence for receipt in paid.result()] == [2, 3]
    assert pending_timers(client, ORDERS) == []
    assert producer.send(ORDERS, "a", timers=[timer("remind", 50, b"reminder")]) == []


def handle_orders(client: Client) -> None:
    client.create_subscription(
        ORDERS, "billing", backoff_ms=10, poison_policy=POISON_POLICY_SKIP, dead_letter_topic=DEAD
    )
    seen: list[tuple[bytes, int]] = []
    details: dict[int, tuple[str, bytes, dict[str, str]]] = {}

    def bill(task: Task) -> None:
        [message] = task.messages
        details[message.sequence] = (task.group, message.key, message.headers)
        if (message.value, task.attempt) not in seen:
            seen.append((message.value, task.attempt))
            if message.value == b"created":
                raise Postpone(0.05, "the bank is busy")
        if message.value == b"paid" and task.attempt == 1:
            raise RuntimeError("the bank is down")
        if message.value == b"bad":
            raise Reject("no such order")
        if message.value == b"reminder":
            worker.stop()

    worker = Worker(client, ORDERS, "billing", bill, concurrency=2, task_timeout=60)
    worker.run()
    assert seen == [(b"created", 1), (b"paid", 1), (b"paid", 2), (b"bad", 1), (b"reminder", 1)], seen
    assert details[1] == ("a", b"k", {"from": "shop"})
    assert details[4][2]["seriatim-timer"] == "remind"
    assert first_values(client, DEAD, 1) == [b"bad"]


async def run_steps(client: Client, producer: Producer) -> None:
    client.create_subscription(ACCOUNTS, "ledger", steps=True, emits_to=[BALANCES])
    await producer.send_async(ACCOUNTS, "ann", "a", "b")

    async def book(task: Task) -> None:
        value, effects = task.messages[0].value, task.effects
        effects.emits.add(topic=BALANCES, message=Message(message_group=task.group, value=task.state + value))
        if value == b"c":
            effects.clears_state = True
        else:
            effects.state = task.state + value
        if value == b"a":
            effects.timers.append(timer("fee", 3_600_000, b"never"))
        elif value == b"b":
            effects.timers.add(name="fee", cancel=True)
            effects.timers.append(timer("interest", 50, b"c"))
        elif value == b"c":
            effects.timers.append(timer("statement", 50, b"d"))

    worker = Worker(client, ACCOUNTS, "ledger", book)
    running = asyncio.create_task(worker.run_async(signals=False))
    balances = await asyncio.to_thread(first_values, client, BALANCES, 4)
    worker.stop()
    await running
    assert balances == [b"a", b"ab", b"abc", b"d"], balances
    assert pending_timers(client, ACCOUNTS) == []


def main() -> None:
    with Client(os.environ["SERIATIM_ENDPOINTS"]) as client:
        for topic in (ORDERS, DEAD, ACCOUNTS, BALANCES):
            assert client.create_topic(topic, partitions=1).topic.name == topic
        producer = Producer(client, send_timeout=60)
        send_orders(client, producer)
        handle_orders(client)
        asyncio.run(run_steps(client, producer))
        producer.close()
    print("done")


main()
