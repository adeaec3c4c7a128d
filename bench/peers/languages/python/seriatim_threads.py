"""Takes the turns of Seriatim's Python client, with threads."""

import itertools
import sys
import threading
from collections import deque
from concurrent.futures import Future
from typing import Any

from turns import Turn

from seriatim import Client, Producer, Task, Worker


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
    value, sent = bytes(turn.value_bytes), 0
    pending: deque[Future[Any]] = deque()
    for group in turn.groups_to_send():
        if len(pending) == turn.concurrency:
            pending.popleft().result()
        pending.append(producer.submit(turn.topic, group, value))
        sent += 1
    for future in pending:
        future.result()
    return sent


def main() -> None:
    with Client(sys.argv[1]) as client:
        producer = Producer(client)
        for turn in map(Turn.parse, sys.stdin):
            print(consume(client, turn) if turn.action == "consume" else produce(producer, turn), flush=True)


main()
