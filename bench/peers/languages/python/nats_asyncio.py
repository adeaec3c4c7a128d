"""Takes the turns of nats-py."""

import asyncio
import sys
import time
from collections import deque
from collections.abc import Awaitable

from nats import NATS, connect
from turns import Turn, read_turns

FETCHED_MESSAGES_MAX = 1000


async def consume(server: NATS, turn: Turn) -> int:
    handled, end = 0, time.monotonic() + turn.seconds
    consumer = await server.jetstream().pull_subscribe_bind(durable=turn.subscription, stream=turn.topic)
    while handled < turn.messages and time.monotonic() < end:
        for message in await consumer.fetch(min(FETCHED_MESSAGES_MAX, turn.messages - handled)):
            await message.ack()
            handled += 1
    await consumer.unsubscribe()
    await server.flush()
    await consumer.consumer_info()
    return handled


async def produce(server: NATS, turn: Turn) -> int:
    stream, sent = server.jetstream(), 0
    pending: deque[Awaitable[object]] = deque()
    for group, value in zip(turn.groups_to_send(), turn.random_values(), strict=False):
        if len(pending) == turn.concurrency:
            await pending.popleft()
        pending.append(await stream.publish_async(f"{turn.topic}.{group}", value))
        sent += 1
    for future in pending:
        await future
    return sent


async def main() -> None:
    servers = [await connect(f"nats://{endpoint}") for endpoint in sys.argv[1].split(",")]
    async for turn in read_turns():
        take = consume if turn.action == "consume" else produce
        print(await take(servers[turn.leader], turn), flush=True)


asyncio.run(main())
