"""The driver for the conformance run. With --asyncio it uses the package's asyncio calls."""

import asyncio
import contextlib
import itertools
import json
import sys
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from typing import Any

from seriatim import Client, Postpone, Producer, Reject, SeriatimError, Task, Worker
from seriatim.v1.message_pb2 import Header, Message, TimerChange

Command = dict[str, Any]
ASYNCIO = "--asyncio" in sys.argv[1:]
output = threading.RLock()


def write(**line: object) -> None:
    with output:
        print(json.dumps(line), flush=True)


def answer(command: Command, result: Callable[[], Any]) -> None:
    try:
        value = result()
    except SeriatimError as error:
        write(id=command["id"], ok=False, code=error.code, outcome=error.outcome, message=error.text)
    else:
        fields = {"receipts": [one._asdict() for one in value]} if command["op"] == "send" else {}
        write(id=command["id"], ok=True, **fields)


def in_thread(command: Command, call: Callable[[], object]) -> None:
    threading.Thread(target=answer, args=(command, call), daemon=True).start()


def timer_of(change: Command) -> TimerChange:
    if change.get("cancel"):
        return TimerChange(name=change["name"], cancel=True)
    headers = [Header(name=name, value=text.encode()) for name, text in change.get("headers", {}).items()]
    message = Message(value=change["value"].encode(), headers=headers)
    after, at = change.get("afterMs", 0), change.get("atMs", 0)
    return TimerChange(name=change["name"], after_ms=after, at_ms=at, message=message)


def fired_timer(headers: dict[str, str]) -> Command | None:
    name = headers.get("seriatim-timer")
    return {"name": name, "dueMs": int(headers["seriatim-timer-due"])} if name else None


class Driver:
    def __init__(self) -> None:
        self.numbers = itertools.count(1)
        self.finishes: dict[int, Future[Command]] = {}
        self.client: Client | None = None
        self.worker: Worker | None = None

    def start(self, command: Command) -> None:
        if command["op"] == "connect":
            answer(command, lambda: self.connect(command))
            return
        client, topic = self.client, command.get("topic", "")
        assert client, "the first command must be connect"
        match command["op"]:
            case "createTopic":
                partitions = command["partitions"]
                in_thread(command, lambda: client.create_topic(topic, partitions=partitions))
            case "createSubscription":
                name = command["subscription"]
                in_thread(command, lambda: client.create_subscription(topic, name))
            case "send":
                self.send(command)
            case "resumeGroup":
                answer(command, lambda: self.producer.resume_group(topic, command["group"]))
            case "work":
                self.work(client, command)
            case "finish":
                if finish := self.finishes.pop(command["task"], None):
                    finish.set_result(command)
            case "stop":
                if self.worker:
                    self.worker.stop()

    def connect(self, command: Command) -> None:
        token, tls = command.get("token"), command.get("caFile")
        self.client = Client(command["endpoints"], token=token, tls=tls)
        timeout = command.get("sendTimeoutMs", 30_000) / 1000
        self.producer = Producer(self.client, send_timeout=timeout)

    def send(self, command: Command) -> None:
        headers = command.get("headers", {})
        if "traceparent" in command:
            headers["traceparent"] = command["traceparent"]
        send = self.producer.send_async if ASYNCIO else self.producer.submit
        # The lock keeps the answers in the order in which the producer gives them.
        with output:
            try:
                future = send(
                    command["topic"],
                    command["group"],
                    *command["values"],
                    headers=headers,
                    expected_sequence=command.get("expectedSequence"),
                    timers=[timer_of(change) for change in command.get("timers", [])],
                )
            except SeriatimError as error:
                future = Future()
                future.set_exception(error)
            future.add_done_callback(lambda _: answer(command, future.result))
            write(event="queued", id=command["id"])

    def work(self, client: Client, command: Command) -> None:
        self.worker = Worker(
            client,
            command["topic"],
            command["subscription"],
            self.handle_async if ASYNCIO else self.handle,
            concurrency=command["concurrency"],
            messages_per_task=command["messagesPerTask"],
            task_timeout=command.get("taskTimeoutMs", 0) / 1000,
        )
        if ASYNCIO:
            self.running = asyncio.create_task(self.worker.run_async(signals=False))
            self.running.add_done_callback(lambda task: None if task.cancelled() else answer(command, task.result))
        else:
            in_thread(command, self.worker.run)

    @contextlib.contextmanager
    def announce(self, task: Task) -> Iterator["Future[Command]"]:
        number, finish = next(self.numbers), Future[Command]()
        finish.set_running_or_notify_cancel()
        self.finishes[number] = finish
        messages = [
            {"value": one.value.decode(), "sequence": one.sequence, "headers": one.headers}
            | {name: text for name, text in one.headers.items() if name == "traceparent"}
            | {"timer": fired_timer(one.headers)}
            for one in task.messages
        ]
        fields = {"group": task.group, "attempt": task.attempt, "token": task.token, "state": task.state.decode()}
        write(event="task", task=number, messages=messages, **fields)
        try:
            yield finish
        except asyncio.CancelledError:
            write(event="cancelled", task=number)
            raise
        command = finish.result()
        task.done_messages = command.get("doneMessages", 0)
        if "state" in command:
            task.effects.state, task.effects.clears_state = command["state"].encode(), not command["state"]
        for emit in command.get("emits", []):
            message = Message(message_group=emit["group"], value=emit["value"].encode())
            task.effects.emits.add(topic=emit["topic"], message=message)
        task.effects.timers.extend(map(timer_of, command.get("timers", [])))
        if command["outcome"] == "postpone":
            raise Postpone(command["postponeMs"] / 1000, command.get("reason", ""))
        if command["outcome"] != "done":
            raise (Reject if command["outcome"] == "reject" else RuntimeError)(command.get("reason", ""))

    def handle(self, task: Task) -> None:
        with self.announce(task) as finish:
            finished = threading.Event()
            finish.add_done_callback(lambda _: finished.set())
            while not finished.wait(0.02):
                if task.cancelled.is_set():
                    raise asyncio.CancelledError

    async def handle_async(self, task: Task) -> None:
        with self.announce(task) as finish:
            await asyncio.wrap_future(finish)


async def main_async(driver: Driver) -> None:
    while line := await asyncio.to_thread(sys.stdin.buffer.readline):
        driver.start(json.loads(line))
    if driver.client:
        await asyncio.to_thread(driver.client.close)


def main(driver: Driver) -> None:
    for line in sys.stdin.buffer:
        driver.start(json.loads(line))
    if driver.client:
        driver.client.close()


if __name__ == "__main__":
    if ASYNCIO:
        asyncio.run(main_async(Driver()))
    else:
        main(Driver())
