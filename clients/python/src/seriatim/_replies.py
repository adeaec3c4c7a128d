"""Waits for the replies to stored messages. Waits that begin together share a request."""

import contextlib
import itertools
import threading
import time
from collections import deque
from collections.abc import Iterable, Sequence
from concurrent.futures import Future, InvalidStateError
from dataclasses import dataclass, field

from ._errors import CallError, SeriatimError
from ._receipt import Receipt
from ._time import pause_seconds
from ._transport.link import ATTEMPT_SECONDS_MIN, Link
from .v1 import subscription_pb2 as api

RECEIPTS_MAX = 1024
# Few streams serve any number of waits: after a round, the open waits gather in the next request.
ROUND_SECONDS = 1
STREAMS_MAX = 32
# Half of the streams have short rounds, so that slow replies can't take all for long.
CROWDED_ROUND_SECONDS = 0.05
# Callers wake one by one. So a round gathers them for this long for each stream beyond a few.
GATHER_SECONDS = 0.0005
FREE_STREAMS_MAX = 2


@dataclass(eq=False)
class Wait:
    """The caller cancels `reply` when it stops waiting."""

    receipt: Receipt
    deadline: float
    reply: Future[bytes] = field(default_factory=Future)
    obstacle: str = "no node has answered"
    answer: api.CallAnswer | None = field(default=None, repr=False)  # Of the last refusal.
    was_denied: bool = False
    is_refusal: bool = False  # The step has marked the reply.

    def end(self, result: bytes | SeriatimError) -> None:
        with contextlib.suppress(InvalidStateError):
            if isinstance(result, bytes):
                self.reply.set_result(result)
            elif result.code == "INVALID_REQUEST":  # The receipt names no stored message.
                self.reply.set_exception(SeriatimError(result.code, result.text, True))
            else:
                self.reply.set_exception(self._error(result.code, result.text))

    def timed_out(self) -> CallError:
        return self._error("DEADLINE", f"no reply in time: {self.obstacle}")

    def _error(self, code: str, text: str) -> CallError:
        error = CallError(code, text, self.receipt)
        if answer := self.answer:
            error.reason = answer.reason
            if answer.step_outcome == "committed":
                error.step_outcome = "committed"
            elif answer.step_outcome == "not-committed":
                error.step_outcome = "not-committed"
        return error


class ReplyWaits:
    """The waits for one subscription."""

    def __init__(self, link: Link, topic: str, subscription: str):
        self._link = link
        self._topic = topic
        self._subscription = subscription
        self._lock = threading.Lock()
        self._queue: deque[Wait] = deque()
        self._streams = 0
        self._is_starting = False

    def add(self, waits: Sequence[Wait]) -> None:
        with self._lock:
            self._queue += waits
            self._start_round()

    def _start_round(self) -> None:
        if self._queue and not self._is_starting and self._streams < STREAMS_MAX:
            self._link.pool.submit(self._round)
            self._is_starting = True
            self._streams += 1

    def _round(self) -> None:
        if (crowd := self._streams - FREE_STREAMS_MAX) > 0 and len(self._queue) < RECEIPTS_MAX:
            time.sleep(crowd * GATHER_SECONDS)
        with self._lock:
            waits = [self._queue.popleft() for _ in range(min(len(self._queue), RECEIPTS_MAX))]
            self._is_starting = False
            self._start_round()
        try:
            self._serve([wait for wait in waits if not wait.reply.done()])
        finally:
            for wait in waits:
                if time.monotonic() >= wait.deadline and not wait.reply.done():
                    with contextlib.suppress(InvalidStateError):
                        wait.reply.set_exception(wait.timed_out())
            with self._lock:
                self._streams -= 1
                self._queue += [wait for wait in waits if not wait.reply.done()]
                self._start_round()

    def _serve(self, waits: list[Wait]) -> None:
        if not waits:
            return
        began = time.monotonic()
        longest = ROUND_SECONDS if self._streams <= STREAMS_MAX // 2 else CROWDED_ROUND_SECONDS
        seconds = max(0.001, min(longest, min(wait.deadline for wait in waits) - began))
        pause = pause_seconds(1)
        try:
            self._ask(waits, seconds)
        except Exception as cause:
            error = cause if isinstance(cause, SeriatimError) else SeriatimError("INTERNAL", repr(cause))
            pause += min(error.retry_after_seconds, ROUND_SECONDS)
            # The supplier may have a newer token for one more attempt.
            may_get_token = error.code == "UNAUTHENTICATED" and self._link.credentials.has_supplier
            for wait in waits:
                if wait.was_denied or not may_get_token:
                    _refuse(wait, error)
                wait.was_denied = may_get_token
        if time.monotonic() < began + seconds / 2 and not all(wait.reply.done() for wait in waits):
            time.sleep(pause)

    def _ask(self, waits: list[Wait], seconds: float) -> None:
        request = api.AwaitRepliesRequest(topic=self._topic, name=self._subscription)
        request.timeout_ms = int(seconds * 1000) + 1
        for wait in waits:
            receipt = wait.receipt
            request.receipts.add(group=receipt.group, route_epoch=receipt.route_epoch, **receipt._asdict())
        with self._link.connect(may_lack_method=True) as node:
            method = node.method("Subscriptions", "AwaitReplies")
            call = method(request, seconds + ATTEMPT_SECONDS_MIN, node.metadata)
            try:
                refusals = self._link.silence.watch(node.endpoint, lambda: _take_answers(waits, call), seconds)
            finally:
                call.cancel()
            if len(refusals) == len(waits) and all(error.code != "DEADLINE" for error in refusals):
                self._link.leave(node, refusals[0])  # The node might be cut off.


def _take_answers(waits: list[Wait], responses: Iterable[api.AwaitRepliesResponse]) -> list[SeriatimError]:
    refusals = []
    for place, answer in itertools.chain.from_iterable(zip(one.places, one.answers, strict=True) for one in responses):
        if answer.code:
            refusals.append(SeriatimError(answer.code, answer.message))
            _refuse(waits[place], refusals[-1], answer)
        else:
            waits[place].is_refusal = answer.refused
            waits[place].end(answer.reply)
    return refusals


def _refuse(wait: Wait, error: SeriatimError, answer: api.CallAnswer | None = None) -> None:
    wait.answer = answer
    if error.retryable:
        wait.obstacle = error.text
    else:
        wait.end(error)
