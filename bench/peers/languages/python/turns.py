"""Reads the turns of the benchmark; see ../turn.ts."""

import asyncio
import itertools
import os
import sys
import time
from collections.abc import AsyncIterator, Iterator
from typing import NamedTuple

IDS = (f"id-{number}" for number in itertools.count())
POOL = os.urandom(16 * 1024 * 1024)


class Turn(NamedTuple):
    action: str
    topic: str
    subscription: str
    leader: int
    messages: int
    seconds: float
    concurrency: int
    groups: int
    value_bytes: int

    @classmethod
    def parse(cls, line: str) -> "Turn":
        action, topic, subscription, leader, messages, seconds, *numbers = line.split()
        return cls(action, topic, subscription, int(leader), int(messages), float(seconds), *map(int, numbers))

    def of_one_caller(self) -> "Turn":
        return self._replace(messages=self.messages // self.concurrency)

    def random_values(self) -> Iterator[bytes]:
        """Gives values that no codec can shrink; see bench/support/values.ts."""
        size = self.value_bytes
        while True:
            for end in range(size, len(POOL) + 1, size):
                yield POOL[end - size : end]

    def groups_to_send(self) -> Iterator[str]:
        """Gives the group of each message, until the time is up."""
        end = time.monotonic() + self.seconds
        for number in range(self.messages):
            if time.monotonic() >= end:
                return
            yield f"g{number % self.groups}"


async def read_turns() -> AsyncIterator[Turn]:
    """Keeps the event loop running between turns."""
    while line := await asyncio.to_thread(sys.stdin.readline):
        yield Turn.parse(line)
