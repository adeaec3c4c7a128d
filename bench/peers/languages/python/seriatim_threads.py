"""Takes the turns of Seriatim's Python client, with threads."""

import contextlib
import itertools
import sys
import threading
from collections import deque
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from turns import IDS, Turn

from seriatim import Client, Producer, Step, Subscription, Task, Worker


def consume(client: Client, turn: Turn) -> int:
    numbers = itertools.count(1)  # Threads can share it without a lock.

    def handle(task: Task) -> None:
        for _ in task.messages:
            if next(numbers) == turn.messages:
                worker.stop()

    worker = Worker(client, turn.topic, turn.subscription, handle, concurrency=turn.concurrency)
    timer = threading.Timer(turn.seconds, worker.stop)
    timer.start()
    worker.run()
    timer.cancel()
    return next(numbers) - 1


def produce(producer: Producer, turn: Turn) -> int:
    sent = 0
    pending: deque[Future[Any]] = deque()
    for group, value in zip(turn.groups_to_send(), turn.random_values(), strict=False):
        if len(pending) == turn.concurrency:
            pending.popleft().result()
        if turn.action == "produce-ids":
            pending.append(producer.submit(turn.topic, group, value, id=next(IDS)))
        else:
            pending.append(producer.submit(turn.topic, group, value))
        sent += 1
    for future in pending:
        future.result()
    return sent


def counter(client: Client, turn: Turn) -> Subscription[int, int, int]:
    return client.topic(turn.topic, int).subscription(turn.subscription, state=int, reply=int)


def count(step: Step[int, int, int]) -> None:
    total = (step.state or 0) + 1
    step.set_state(total)
    step.reply(total)


def call(steps: Subscription[int, int, int], turn: Turn) -> int:
    def call_in_turn(_: int) -> int:
        return len([steps.call(group, 1) for group in turn.of_one_caller().groups_to_send()])

    with ThreadPoolExecutor(turn.concurrency) as callers:
        return sum(callers.map(call_in_turn, range(turn.concurrency)))


def main() -> None:
    with Client(sys.argv[1]) as client, contextlib.ExitStack() as workers:
        producer = Producer(client)
        for turn in map(Turn.parse, sys.stdin):
            match turn.action:
                case "consume":
                    messages = consume(client, turn)
                case "serve":
                    workers.enter_context(counter(client, turn).worker(count))
                    messages = 0
                case "call":
                    messages = call(counter(client, turn), turn)
                case _:
                    messages = produce(producer, turn)
            print(messages, flush=True)


main()
