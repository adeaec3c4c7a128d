"""Takes the turns of Seriatim's Python client, with asyncio."""

import asyncio
import contextlib
import sys
from collections import deque
from collections.abc import Awaitable

from turns import IDS, Turn, read_turns

from seriatim import AsyncClient, AsyncSubscription, Client, Producer, Step, Task, Worker


async def consume(client: Client, turn: Turn) -> int:
    handled = 0

    async def handle(task: Task) -> None:
        nonlocal handled
        handled += len(task.messages)
        if handled >= turn.messages:
            worker.stop()

    worker = Worker(client, turn.topic, turn.subscription, handle, concurrency=turn.concurrency)
    timer = asyncio.get_running_loop().call_later(turn.seconds, worker.stop)
    await worker.run_async()
    timer.cancel()
    return handled


async def produce(producer: Producer, turn: Turn) -> int:
    sent = 0
    pending: deque[Awaitable[object]] = deque()
    for group, value in zip(turn.groups_to_send(), turn.random_values(), strict=False):
        if len(pending) == turn.concurrency:
            await pending.popleft()
        if turn.action == "produce-ids":
            pending.append(producer.send_async(turn.topic, group, value, id=next(IDS)))
        else:
            pending.append(producer.send_async(turn.topic, group, value))
        sent += 1
    for future in pending:
        await future
    return sent


def counter(client: AsyncClient, turn: Turn) -> AsyncSubscription[int, int, int]:
    return client.topic(turn.topic, int).subscription(turn.subscription, state=int, reply=int)


async def count(step: Step[int, int, int]) -> None:
    total = (step.state or 0) + 1
    step.set_state(total)
    step.reply(total)


async def call(steps: AsyncSubscription[int, int, int], turn: Turn) -> int:
    async def call_in_turn() -> int:
        return len([await steps.call(group, 1) for group in turn.of_one_caller().groups_to_send()])

    return sum(await asyncio.gather(*(call_in_turn() for _ in range(turn.concurrency))))


async def main() -> None:
    async with Client(sys.argv[1]) as client, AsyncClient(sys.argv[1]) as typed, contextlib.AsyncExitStack() as workers:
        producer = Producer(client)
        async for turn in read_turns():
            match turn.action:
                case "consume":
                    messages = await consume(client, turn)
                case "serve":
                    await workers.enter_async_context(counter(typed, turn).worker(count))
                    messages = 0
                case "call":
                    messages = await call(counter(typed, turn), turn)
                case _:
                    messages = await produce(producer, turn)
            print(messages, flush=True)


asyncio.run(main())
