import asyncio
import atexit
import math
import threading
import time
from collections.abc import Iterator
from concurrent.futures import Future
from itertools import accumulate, pairwise
from typing import Unpack

from ._client import ATTEMPT_SECONDS_MIN, Client, Connection, close_without_deadlock, start_thread
from ._errors import SeriatimError, log, require
from ._groups import SEQUENCE_MAX, Awaited, Group, Groups, Options, Receipt, Receipts, Result, Send, Value
from .v1 import broker_pb2 as api
from .v1.broker_pb2_grpc import BrokerStub

Request = api.OrderedProduceRequest
REQUESTS_IN_FLIGHT_MAX, ATTEMPT_SECONDS_MAX, GROUP_LIFE_MS_MIN = 4, 30, 600_000
_LIMITS = api.GetCapabilitiesResponse(message_bytes_max=2**20, request_bytes_max=2**22, request_messages_max=2**16)


class Producer:
    """Stores each message once, in the order of the calls. `send_timeout` is in seconds."""

    def __init__(self, client: Client, *, send_timeout: float = 30, buffer_bytes_max: int = 64 << 20):
        require(0 < send_timeout <= 86_400, "`send_timeout` must be above 0, and at most a day")
        self._client, self._timeout, self._closed = client, send_timeout, client._closed
        self._groups, self._lock = Groups(buffer_bytes_max), threading.RLock()
        self._sendable, self._reportable = threading.Condition(self._lock), threading.Condition(self._lock)
        self._reporter: threading.Thread | None = None
        client._producers.add(self)
        atexit.register(self.close)

    def send(self, topic: str, group: str, *values: Value, **options: Unpack[Options]) -> Receipts:
        """Stores all values or none, and returns their receipts. Raises SeriatimError."""
        require(threading.current_thread() is not self._reporter, "use `submit` in a callback")
        return self.submit(topic, group, *values, **options).result()

    def submit(self, topic: str, group: str, *values: Value, **options: Unpack[Options]) -> Future[Receipts]:
        """Like `send`, but returns at once. Raises if the client itself refuses the send."""
        future: Future[Receipts] = Future()
        future.set_running_or_notify_cancel()
        self._add(topic, group, Send(group, values, options, future))
        return future

    def send_async(self, topic: str, group: str, *values: Value, **options: Unpack[Options]) -> Awaited:
        """Like `submit`, for asyncio. The call fixes the order. Cancelling ends only the wait."""
        future: Awaited = asyncio.get_running_loop().create_future()
        self._add(topic, group, Send(group, values, options, future))
        return future

    def resume_group(self, topic: str, group: str) -> None:
        """Lets a halted group take sends again."""
        with self._lock:
            self._groups.halted.pop((topic, group), None)

    def close(self) -> None:
        """Waits until each pending send is stored or has failed. The program's exit calls it."""
        close_without_deadlock(self._close)

    def _close(self) -> None:
        with self._lock:
            self._closed = True
            self._reportable.notify()
        if self._reporter:
            self._reporter.join()
        atexit.unregister(self.close)

    def _add(self, topic: str, group: str, send: Send) -> None:
        valid = isinstance(topic, str) and topic.isascii() and 0 < len(topic) <= 128
        require(valid, "a topic's name has 1 to 128 of [A-Za-z0-9._-]", "INVALID_TOPIC_NAME")
        if self._client._limits is None and send.size > _LIMITS.message_bytes_max:  # The node might allow more.
            self._client.call(lambda channel: BrokerStub(channel).GetCapabilities, api.GetCapabilitiesRequest())
        send.check(self._client._limits or _LIMITS)
        with self._lock:
            require(not self._closed, "the producer is closed", "CLOSED")
            if self._reporter is None:
                for _ in range(REQUESTS_IN_FLIGHT_MAX):
                    start_thread(self._send_batches)
                self._reporter = start_thread(self._report)
            require(self._reporter.is_alive(), "make a new client after a fork", "CLOSED")
            send.deadline = time.monotonic() + self._timeout
            self._sendable.notify()  # First, because a signal handler might raise at any point.
            self._groups.add((topic, group), send)
            if len(self._groups.pending) == 1:
                self._reportable.notify()

    def _report(self) -> None:
        """Resolves the futures in order. Their callbacks run without the lock."""
        while True:
            with self._lock:
                wait = self._groups.expire()
                results, self._groups.results = self._groups.results, []
                if not results and self._closed and wait is None:
                    self._sendable.notify_all()
                    return
                if not results:
                    self._reportable.wait(wait)
            for send, result in results:
                try:
                    send.report(result)
                except BaseException:  # A future catches only Exception, and so not SystemExit.
                    log.exception("a callback failed")

    def _send_batches(self) -> None:
        groups = self._groups
        while True:
            with self._lock:
                if self._closed and not groups.pending:
                    return
                if not (batch := groups.take(self._client._limits or _LIMITS)):
                    self._sendable.wait(groups.delayed[0][0] - time.monotonic() if groups.delayed else None)
                    continue
                self._sendable.notify()
            results = self._attempt(batch)
            with self._lock:
                groups.settle(batch, results)
                self._reportable.notify()

    def _attempt(self, batch: list[Group]) -> list[Result]:
        timeout, sent = min(ATTEMPT_SECONDS_MIN + max(one.timeouts for one in batch), ATTEMPT_SECONDS_MAX), False
        try:
            with self._client.connect() as node:
                request, sent = self._request(node, batch, timeout), True
                response = self._client._ask(node, node.broker.OrderedProduce, request, timeout)
                results = list(_results(request, response))
                if not response.successful_messages and isinstance(results[0], SeriatimError):
                    self._client._leave(node, results[0])
                return results
        except Exception as cause:
            error = cause if isinstance(cause, SeriatimError) else SeriatimError("INTERNAL", repr(cause), True)
            error.unknown &= sent
            return [error] * len(batch)

    def _request(self, node: Connection, batch: list[Group], timeout: float) -> Request:
        if (identity := batch[0].identity) is None:
            fresh = self._client._ask(node, node.broker.InitProducer, api.InitProducerRequest(), timeout)
            with self._lock:
                identity = self._groups.identity = self._groups.identity or (fresh.producer_id, fresh.epoch)
        request = Request(topic=batch[0].key[0], producer_id=identity[0], producer_epoch=identity[1])
        for group, is_late in zip(batch, _late_retries(self._client, node, batch, timeout), strict=True):
            group.identity, expected = identity, group.sends[0].expected
            request.messages.extend(run := [one for send in group.sends[: group.run] for one in send.messages])
            request.timers.extend(group.sends[0].timers)
            request.run_lengths.append(len(run))
            request.run_sequences.append(group.sequence)
            # The highest sequence stores nothing, but gets the receipt of a stored run.
            request.run_expected_sequences.append(SEQUENCE_MAX if is_late else 0 if expected is None else expected + 1)
        return request


def _late_retries(client: Client, node: Connection, batch: list[Group], timeout: float) -> Iterator[bool]:
    """A group that has ended would store the retry of a run with sequence 1 again."""
    firsts = [group.unknown_since if group.sequence == 1 else None for group in batch]
    topics = client._ask(node, node.broker.ListTopics, api.ListTopicsRequest(), timeout).topics if any(firsts) else ()
    topic = next((one for one in topics if one.name == batch[0].key[0]), None)
    idle_ms = min(topic.group_ttl_ms, GROUP_LIFE_MS_MIN) if topic else 0
    kept_ms = (topic.retention_ms or math.inf) if topic and not topic.retention_bytes else 0
    for at, group in zip(firsts, batch, strict=True):
        life_ms = idle_ms if group.sends[0].timers_only else max(idle_ms, kept_ms)  # Retention keeps no placeholder.
        yield at is not None and time.monotonic() - at >= life_ms / 2000


def _results(request: Request, response: api.OrderedProduceResponse) -> Iterator[Result]:
    errors = {at: error for error in response.partition_errors for at in error.message_indexes}
    receipts = list(map(Receipt, response.partitions, response.offsets, response.sequences))
    for run, (start, end) in enumerate(pairwise(accumulate(request.run_lengths, initial=0))):
        if (no := errors.get(start)) is None:
            yield [receipts[at] for at in range(start, end)]
        elif request.run_expected_sequences[run] == SEQUENCE_MAX and no.code == "SEQUENCE_CONFLICT":
            yield SeriatimError("WRITER_UNKNOWN", "the group might have ended since", True)
        else:
            yield SeriatimError(no.code, no.message, not no.not_applied, 0, no.current_sequence)
