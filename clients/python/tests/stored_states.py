"""Runs steps on a real node, from a state that the test has stored."""

import asyncio
import itertools
from dataclasses import dataclass

from seriatim import Step
from seriatim.admin import SubscriptionStart

NUMBERS = itertools.count()


@dataclass
class Outcome:
    state: str
    failure: str


class Ledger:
    """A subscription with one group."""

    def __init__(self, broker, state, stored):
        self._broker, self._admin = broker, broker.client.admin
        self.topic = broker.client.topic("ledgers", int)
        self.steps = self.topic.subscription(f"s{next(NUMBERS)}", state=state)
        self.topic.create(partitions=1)
        self.topic.send("g", 0)  # Only a group with a message can get a state.
        self.steps.create(max_deliveries=1, start=SubscriptionStart.LATEST)
        self.store(stored)

    def store(self, text):
        self._admin.set_state(self.topic.name, self.steps.name, "g", state=text.encode())

    def stored(self):
        return self._admin.get_state(self.topic.name, self.steps.name, "g").state.decode()

    def run(self, handler, count=1, style="def"):
        """Handles `count` messages. A failed step parks the group."""

        async def handle_later(step):
            await asyncio.sleep(0)
            handler(step)

        async def work():
            async with worker:
                await worker.wait_until_connected_async()
                await asyncio.to_thread(self._broker.drain)

        self.topic.send_batch("g", list(range(count)))
        handlers = {"def": handler, "async def": handle_later, "awaitable": lambda step: handle_later(step)}
        worker = self.steps.worker(handlers[style])
        asyncio.run(work())
        failure = "".join(one.reason for one in self.steps.waiting_groups())
        return Outcome(self.stored(), failure)

    def change(self, change, **options):
        """Sets the state after `change` has changed it."""

        def handle(step: Step):
            change(step.state)
            step.set_state(step.state)

        return self.run(handle, **options)
