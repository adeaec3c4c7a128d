"""Takes the turns of Seriatim's Python client, with asyncio."""

import asyncio
import sys
from collections import deque
from collections.abc import Awaitable

from turns import Turn, read_turns

from seriatim import Client, Producer, Task, Worker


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
    value, sent = bytes(turn.value_bytes), 0
    pending: deque[Awaitable[object]] = deque()
    for group in turn.groups_to_send():
        if len(pending) == turn.concurrency:
            await pending.popleft()
        pending.append(producer.send_async(turn.topic, group, value))
        sent += 1
    for future in pending:
        await future
    return sent


async def main() -> None:
    async with Client(sys.argv[1]) as client:
        producer = Producer(client)
        async for turn in read_turns():
            print(await (consume(client, turn) if turn.action == "consume" else produce(producer, turn)), flush=True)


asyncio.run(main())
