"""The driver for the conformance run. With --asyncio it uses the package's asyncio calls."""

import asyncio
import contextlib
import inspect
import itertools
import json
import sys
import threading
from collections.abc import AsyncIterator, Callable, Iterable, Iterator
from concurrent.futures import Future
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import grpc

import driver_values
from seriatim import (
    FOREVER,
    AsyncClient,
    Batch,
    BatchRecord,
    CallError,
    CancelTimer,
    Client,
    JsonCodec,
    Position,
    Postpone,
    Producer,
    ReadEvent,
    Receipt,
    Record,
    Reject,
    SendsLostError,
    SeriatimError,
    Step,
    Timer,
    Worker,
)
from seriatim.admin import GroupResolution

Command = dict[str, Any]
AnyStep = Step[Any, Any, Any]
ASYNCIO = "--asyncio" in sys.argv[1:]
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
MILLISECOND = timedelta(milliseconds=1)
output = threading.RLock()


@dataclass
class Counted:
    n: int


def write(**line: object) -> None:
    with output:
        print(json.dumps(line), flush=True)


def answer(command: Command, result: Callable[[], Any], fields_of: Callable[[Any], Command]) -> None:
    try:
        fields = fields_of(result())
    except SeriatimError as error:
        fields = {"firstReceipt": receipt_fields(error.first_receipt)} if error.first_receipt else {}
        if isinstance(error, CallError):
            fields = {
                "receipt": receipt_fields(error.receipt),
                "reason": error.reason,
                "stepOutcome": error.step_outcome,
            }
        write(id=command["id"], ok=False, code=error.code, outcome=error.outcome, message=error.text, **fields)
    else:
        write(id=command["id"], ok=True, **fields)


def nothing(_: object) -> Command:
    return {}


def receipt_fields(receipt: Receipt) -> Command:
    return receipt._asdict() | {"group": receipt.group, "routeEpoch": receipt.route_epoch}


def receipts_fields(receipts: list[Receipt]) -> Command:
    return {"receipts": [one._asdict() | {"duplicate": one.duplicate} for one in receipts]}


def value_of(text: str, is_json: bool) -> Any:
    return Counted(**json.loads(text)) if is_json else text.encode()


def text_of(value: Counted | bytes) -> str:
    return json.dumps(vars(value), separators=(",", ":")) if isinstance(value, Counted) else value.decode()


def timer_of(change: Command) -> Timer[bytes] | CancelTimer:
    if change.get("cancel"):
        return CancelTimer(change["name"])
    after = change["afterMs"] * MILLISECOND if "afterMs" in change else None
    at = EPOCH + change["atMs"] * MILLISECOND if "atMs" in change else None
    return Timer(change["name"], change["value"].encode(), after=after, at=at, headers=change.get("headers"))


def message_fields(record: Record[Any]) -> Command:
    timer = record.timer and {"name": record.timer.name, "dueMs": (record.timer.due - EPOCH) // MILLISECOND}
    return {
        "value": text_of(record.value),
        "sequence": record.sequence,
        "headers": record.headers,
        "timer": timer,
        "messageId": record.message_id,
    }


def retry_for_of(command: Command) -> timedelta:
    given = command["retryFor"]
    return FOREVER if given == "forever" else timedelta(milliseconds=given)


def retry_for_fields(limit: timedelta | None) -> Command:
    return {"retryFor": "forever" if limit == FOREVER else (limit or timedelta(0)) // MILLISECOND}


def collect(items: Iterable[Any] | AsyncIterator[Any], limit: int | None = None, each: Any = None) -> Any:
    """Lists the items that `each` accepts. For an asynchronous iterator, it gives a coroutine."""
    found: list[Any] = []

    def is_enough(item: object) -> bool:
        if each is None or each(item):
            found.append(item)
        return len(found) == limit

    async def from_async(source: AsyncIterator[Any]) -> list[Any]:
        async for item in source:
            if is_enough(item):
                break
        return found

    if isinstance(items, AsyncIterator):
        return from_async(items)
    any(map(is_enough, items))
    return found


class Handlers:
    """Announces tasks, and ends them as the runner says."""

    def __init__(self) -> None:
        self.finishes: dict[int, Future[Command]] = {}
        self._numbers = itertools.count(1)

    def make(self, client: Any, subscription: Any, work: Command) -> Callable[[AnyStep], object]:
        def handle(step: AnyStep) -> None:
            with self._announce(client, work, step) as (number, finish):
                finished = threading.Event()
                finish.add_done_callback(lambda _: finished.set())
                while not finished.wait(0.02):
                    if step.cancelled.is_set():
                        self._cancelled(work, number, step)
                        finished.wait()
                if group := finish.result().get("callGroup"):
                    subscription.call(group, b"inner")

        async def handle_async(step: AnyStep) -> None:
            with self._announce(client, work, step) as (number, finish):
                try:
                    await asyncio.wrap_future(finish)
                except asyncio.CancelledError:
                    self._cancelled(work, number, step)
                    await asyncio.wrap_future(finish)
                if group := finish.result().get("callGroup"):
                    await subscription.call(group, b"inner")

        return handle_async if ASYNCIO else handle

    @staticmethod
    def make_fast(handled: list[Command]) -> Callable[[AnyStep], object]:
        def handle(step: AnyStep) -> None:
            value = text_of(step.value)
            handled.append(
                {"group": step.group, "value": value, "sequence": step.message.sequence, "attempt": step.attempt}
            )
            if value.startswith("fail") and step.attempt == 1:
                raise RuntimeError(value)

        async def handle_async(step: AnyStep) -> None:
            handle(step)

        return handle_async if ASYNCIO else handle

    @staticmethod
    def _cancelled(work: Command, number: int, step: AnyStep) -> None:
        write(event="cancelled", task=number, isMessageCancelled=step.message_cancelled)
        if not work.get("ignoresCancel"):
            raise asyncio.CancelledError

    @contextlib.contextmanager
    def _announce(self, client: Any, work: Command, step: AnyStep) -> Iterator[tuple[int, Future[Command]]]:
        number, finish = next(self._numbers), Future[Command]()
        finish.set_running_or_notify_cancel()
        self.finishes[number] = finish
        fields = {"group": step.group, "attempt": step.attempt, "token": step.token}
        if step.state is not None or not work.get("json"):
            fields["state"] = text_of(step.state or b"")
        write(event="task", task=number, messages=list(map(message_fields, step.messages)), **fields)
        yield number, finish
        record_effects(client, step, finish.result(), "json" in work)
        end_as(finish.result())


def record_effects(client: Any, step: AnyStep, finish: Command, is_json: bool) -> None:
    if "callAddress" in finish:
        with grpc.insecure_channel(finish["callAddress"]) as channel, contextlib.suppress(grpc.RpcError):
            check: Any = channel.unary_unary("/grpc.health.v1.Health/Check")
            check(b"", 10)
    step.mark_done(finish.get("doneMessages", 0))
    if "state" in finish:
        store = step.replace_state if finish.get("replaces") else step.set_state
        store(value_of(finish["state"], is_json) if finish["state"] else None)
    if "reply" in finish:
        step.reply(value_of(finish["reply"], is_json))
    for emit in finish.get("emits", []):
        step.emit(client.topic(emit["topic"]), emit["group"], emit["value"].encode())
    for change in finish.get("timers", []):
        timer, shared = timer_of(change), change.get("shared", False)
        if isinstance(timer, CancelTimer):
            step.cancel_timer(timer.name)
        else:
            step.set_timer(
                timer.name, timer.value, after=timer.after, at=timer.at, headers=timer.headers, shared=shared
            )


def end_as(finish: Command) -> None:
    outcome, reason = finish["outcome"], finish.get("reason", "")
    if outcome == "done":
        return
    error: Exception = Reject(reason) if outcome == "reject" else RuntimeError(reason)
    if outcome == "postpone":
        error = Postpone(finish["postponeMs"] * MILLISECOND, reason)
    if finish.get("wrapped"):
        inner = RuntimeError("a wrapper")
        inner.__cause__ = error
        raise ExceptionGroup("another wrapper", [inner])
    raise error


class Driver:
    def __init__(self) -> None:
        self.client: Any = None  # A Client or an AsyncClient.
        self.worker: Worker | None = None
        self.is_closing = False
        self.handlers = Handlers()
        self.tasks: set[asyncio.Task[Any]] = set()

    def start(self, command: Command) -> Any:
        """Gives what the caller must await before the next line, if anything."""
        match command["op"]:
            case "connect":
                answer(command, lambda: self.connect(command), nothing)
            case "send":
                return self.send_waiting(command) if command.get("wait") and ASYNCIO else self.send(command)
            case "resumeGroup":
                answer(command, lambda: self.producer.resume_group(command["topic"], command["group"]), nothing)
            case "work" if "batch" in command:
                self.work_in_batches(command)
            case "work":
                self.work(command)
            case "finish":
                if finish := self.handlers.finishes.pop(command["task"], None):
                    finish.set_result(command)
            case "stop":
                if self.worker:
                    self.worker.stop()
            case "status":
                assert self.worker
                status = self.worker.status
                write(id=command["id"], ok=True, state=status.state, missingPartitions=status.missing_partitions)
            case "writeValue" | "readValue" | "deposit":
                run = driver_values.run_async if ASYNCIO else driver_values.run
                self.ask(command, lambda: run(self.client, command), dict)
            case "close":
                self.is_closing = True
                self.ask(command, self.close_producer, lambda lost: {"lost": lost})
            case _:
                self.ask(command, *self.question(command))
        return None

    def ask(self, command: Command, call: Callable[[], Any], fields_of: Callable[[Any], Command]) -> None:
        """Makes the call in the background."""

        async def awaited() -> Any:
            return await call()

        if ASYNCIO:
            task = asyncio.create_task(awaited())
            self.tasks.add(task)
            task.add_done_callback(self.tasks.discard)
            task.add_done_callback(lambda _: None if task.cancelled() else answer(command, task.result, fields_of))
        else:
            threading.Thread(target=answer, args=(command, call, fields_of), daemon=True).start()

    def connect(self, command: Command) -> None:
        token = Path(command["tokenFile"]).read_text if "tokenFile" in command else command.get("token")
        self.client = (AsyncClient if ASYNCIO else Client)(command["endpoints"], token=token, tls=command.get("caFile"))
        self.producer = Producer(
            self.client,
            name=command.get("producerName"),
            send_timeout=command.get("sendTimeoutMs", 30_000) * MILLISECOND,
            buffer_bytes_max=command.get("bufferBytes", 64 << 20),
        )

    def close_producer(self) -> Any:
        async def close_async() -> bool:
            try:
                await self.producer.close_async()
            except SendsLostError:
                return True
            return False

        if ASYNCIO:
            return close_async()
        try:
            self.producer.close()
        except SendsLostError:
            return True
        return False

    def send(self, command: Command) -> None:
        timers, form = command.get("timers", []), self.producer.send_async if ASYNCIO else self.producer.submit
        fields_of: Callable[[Any], Command] = receipts_fields
        future: Any
        # The lock keeps the answers in the order in which the producer gives them.
        with contextlib.nullcontext() if command.get("wait") else output:
            try:
                if not command["values"] and timers[0].get("cancel") and "sendId" not in command:
                    fields_of = lambda cancelled: {"cancelled": cancelled}  # noqa: E731
                    future = self.producer.submit_cancel(
                        command["topic"], command["group"], timers[0]["name"], independent="independent" in command
                    )
                else:
                    future = self.call_send(self.producer.enqueue if command.get("wait") else form, command)
            except SeriatimError as error:
                future = Future()
                future.set_exception(error)
            self.answer_later(command, future, fields_of)

    async def send_waiting(self, command: Command) -> None:
        try:
            future = await self.call_send(self.producer.enqueue_async, command)
        except SeriatimError as error:
            future = Future()
            future.set_exception(error)
        self.answer_later(command, future, receipts_fields)

    def answer_later(self, command: Command, future: Any, fields_of: Callable[[Any], Command]) -> None:
        """`close` leaves out failures that a program has read. The base class leaves no mark."""
        base: Any = asyncio.Future if asyncio.isfuture(future) else Future

        def result() -> Any:
            return base.result(future) if self.is_closing else future.result()

        future.add_done_callback(lambda _: answer(command, result, fields_of))
        write(event="queued", id=command["id"])

    @staticmethod
    def call_send(form: Callable[..., Any], command: Command) -> Any:
        headers, values = command.get("headers", {}), command["values"]
        if "traceparent" in command:
            headers["traceparent"] = command["traceparent"]
        if command.get("json"):
            values = [JsonCodec(Counted).encode(value_of(text, True)) for text in values]
        return form(
            command["topic"],
            command["group"],
            *values,
            headers=headers,
            id=command.get("sendId"),
            independent="independent" in command,
            expected_sequence=command.get("expectedSequence"),
            timers=list(map(timer_of, command.get("timers", []))),
        )

    def work_in_batches(self, command: Command) -> None:
        batches: list[Batch[bytes]] = []

        def handle(batch: Batch[bytes]) -> None:
            batches.append(batch)
            if any(one.value == b"bad" for one in batch):
                raise RuntimeError("a bad message")

        async def handle_async(batch: Batch[bytes]) -> None:
            handle(batch)

        def describe(one: BatchRecord[bytes]) -> Command:
            place = {"group": one.group, "sequence": one.sequence, "messageId": one.message_id}
            return {"value": one.value.decode(), "attempt": one.attempt, **place}

        worker = self.worker = self.subscription(command).batch_worker(
            handle_async if ASYNCIO else handle, batch=command["batch"], concurrency=command["concurrency"]
        )
        run = worker.run_async if ASYNCIO else worker.run
        self.ask(command, lambda: run(signals=False), lambda _: {"batches": [[*map(describe, one)] for one in batches]})

    def work(self, command: Command) -> None:
        handled: list[Command] = []
        subscription = self.subscription(command)
        handler = (
            Handlers.make_fast(handled)
            if command.get("fast")
            else self.handlers.make(self.client, subscription, command)
        )
        worker = self.worker = subscription.worker(
            handler,
            concurrency=command["concurrency"],
            messages_per_task=command["messagesPerTask"],
            task_timeout=command.get("taskTimeoutMs", 0) * MILLISECOND,
            **({"stop_timeout": command["stopTimeoutMs"] * MILLISECOND} if "stopTimeoutMs" in command else {}),
        )
        run = worker.run_async if ASYNCIO else worker.run
        self.ask(command, lambda: run(signals=False), lambda _: {"handled": handled})

    def subscription(self, command: Command) -> Any:
        kind = Counted if command.get("json") else None
        topic = self.client.topic(command["topic"], kind or bytes, producer=self.producer)
        state = kind or (bytes if command.get("steps") else None)
        return topic.subscription(command["subscription"], state=state, reply=kind)

    def read(self, command: Command) -> Any:
        def announce(record: Record[bytes], **more: str) -> bool:
            place = {"group": record.group, "sequence": record.sequence, "routeEpoch": record.route_epoch, **more}
            write(event="message", id=command["id"], value=record.value.decode(), messageId=record.message_id, **place)
            return True

        def announce_event(event: ReadEvent[bytes]) -> bool:
            if event.reset:
                write(event="reset", id=command["id"], reason=event.reset)
            return event.record is not None and announce(event.record, position=event.position)

        topic, after = self.client.topic(command["topic"]), command.get("after")
        read, follow = (topic.read_events, topic.follow_events) if "resets" in command else (topic.read, topic.follow)
        reader = (follow if "follow" in command else read)(
            *([command["group"]] if "group" in command else []),
            after=Position(after["routeEpoch"], after["sequence"]) if after else command.get("position"),
            since=EPOCH + command["fromMs"] * MILLISECOND if "fromMs" in command else None,
            last=0 if command.get("from") == "latest" else command.get("last"),
        )
        return collect(reader, command.get("follow"), announce_event if "resets" in command else announce)

    def question(self, command: Command) -> tuple[Callable[[], Any], Callable[[Any], Command]]:
        """Gives the call for a command, and what makes the answer's fields from its result."""
        producer, admin, group = self.producer, self.client.admin, command.get("group", "")
        topic = self.client.topic(command.get("topic", "unused"))
        subscription: Any = self.subscription(command) if "subscription" in command else None
        timeout = command.get("timeoutMs", 0) * MILLISECOND
        retention = {"retention": command["retentionMs"] * MILLISECOND} if "retentionMs" in command else {}
        retry_for = {"retry_for": retry_for_of(command)} if "retryFor" in command else {}
        positions = producer.positions_async if ASYNCIO else producer.positions

        def reply() -> Any:
            given = command["receipt"]
            place = (given["partition"], given["offset"], given["sequence"])
            receipt = Receipt(*place, group=given["group"], route_epoch=given["routeEpoch"])
            return subscription.wait_for_reply(receipt, timeout=timeout)

        def names(items: Iterable[Any], field: str = "name") -> Command:
            return {"names": [getattr(item, field) for item in items]}

        questions: dict[str, tuple[Callable[[], Any], Callable[[Any], Command]]] = {
            "flush": (producer.flush_async if ASYNCIO else producer.flush, nothing),
            "position": (
                lambda: positions(topic.name, [group]),
                lambda found: {"count": found[0].last_producer_sequence},
            ),
            "call": (
                lambda: subscription.call(group, command["value"].encode(), id=command.get("sendId"), timeout=timeout),
                lambda value: {"reply": text_of(value)},
            ),
            "reply": (reply, lambda value: {"reply": text_of(value)}),
            "read": (lambda: self.read(command), nothing),
            "createTopic": (lambda: topic.create(partitions=command["partitions"], **retention), nothing),
            "listTopics": (admin.list_topics, lambda found: names(found.topics)),
            "describeTopic": (topic.describe, lambda found: {"count": found.partitions}),
            "deleteTopic": (topic.delete, nothing),
            "createSubscription": (lambda: subscription.create(**retry_for), nothing),
            "alterSubscription": (lambda: subscription.alter(**retry_for), nothing),
            "describeSubscription": (
                lambda: subscription.describe(),
                lambda found: retry_for_fields(found.subscription.retry_for),
            ),
            "listSubscriptions": (
                lambda: admin.list_subscriptions(topic.name),
                lambda found: names(found.subscriptions),
            ),
            "deleteSubscription": (lambda: subscription.delete(), nothing),
            "listParked": (
                lambda: collect(admin.list_parked_groups(topic.name, subscription.name)),
                lambda pages: names((one for page in pages for one in page.groups), "group"),
            ),
            "listWaiting": (lambda: collect(subscription.waiting_groups()), lambda found: names(found, "group")),
            "explain": (
                lambda: subscription.explain(group),
                lambda one: {"state": one.state.name.lower(), "why": one.why},
            ),
            "resolve": (lambda: subscription.resolve(group, GroupResolution[command["resolution"].upper()]), nothing),
            "rewind": (lambda: subscription.rewind(group, command["sequence"]), lambda count: {"count": count}),
            "cancel": (lambda: subscription.cancel(group, up_to=command["upTo"]), lambda count: {"count": count}),
            "deleteGroup": (lambda: topic.delete_group(group), nothing),
            "state": (lambda: subscription.state(group), lambda state: {"state": text_of(state or b"")}),
            "listStates": (
                lambda: collect(subscription.states(prefix=command["prefix"])),
                lambda states: {"states": [{"group": name, "state": text_of(state)} for name, state in states]},
            ),
        }
        return questions[command["op"]]


async def main_async(driver: Driver) -> None:
    while True:
        line = await asyncio.to_thread(sys.stdin.buffer.readline)
        command = json.loads(line) if line else None
        if driver.client and (command is None or command["op"] == "connect"):
            with contextlib.suppress(SendsLostError):
                await driver.client.close()
        if command is None:
            return
        if inspect.isawaitable(accepted := driver.start(command)):
            await accepted


def main(driver: Driver) -> None:
    for command in itertools.chain(map(json.loads, sys.stdin.buffer), [None]):
        if driver.client and (command is None or command["op"] == "connect"):
            with contextlib.suppress(SendsLostError):
                driver.client.close()
        if command is not None:
            driver.start(command)


if __name__ == "__main__":
    if ASYNCIO:
        asyncio.run(main_async(Driver()))
    else:
        main(Driver())
