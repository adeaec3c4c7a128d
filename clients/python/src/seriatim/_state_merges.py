"""Makes the call MergeStates for all steps and corrections of a client."""

import contextlib
import contextvars
import threading
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future, InvalidStateError

from ._awaiting import abandoned
from ._connection import Connection
from ._errors import SeriatimError, copy_of
from ._transport.link import Link
from .v1.subscription_pb2 import MergedState, MergeStatesRequest, MergeStatesResponse, StateMerge

CALLS_MAX = 2
CALL_MERGES_MAX = 256
CALL_BYTES_MAX = 512 << 10
CALL_SECONDS_MAX = 10

Waiting = tuple[StateMerge, Future[MergedState]]


class StateMerges:
    """All merges that wait go into the next call."""

    def __init__(self, link: Link):
        self._link = link
        self._lock = threading.Lock()
        self._waiting: deque[Waiting] = deque()
        self._callers = 0

    def submit(self, merge: StateMerge) -> Future[MergedState]:
        """Returns at once. A call ends when the futures of all its merges are cancelled."""
        future: Future[MergedState] = Future()
        with self._lock:
            if self._callers < CALLS_MAX:
                self._link.pool.submit(lambda: contextvars.Context().run(self._call_until_idle))
                self._callers += 1
            self._waiting.append((merge, future))
        return future

    def _call_until_idle(self) -> None:
        while batch := self._next_batch():
            try:
                answers: list[MergedState | BaseException] = [*self._call(batch).results]
            except BaseException as error:  # The token's function can raise anything.
                answers = [_explained(error) for _ in batch]
            for (_, future), answer in zip(batch, answers, strict=True):
                with contextlib.suppress(InvalidStateError):
                    if isinstance(answer, BaseException):
                        future.set_exception(answer)
                    else:
                        future.set_result(answer)

    def _next_batch(self) -> list[Waiting]:
        """An empty batch ends the caller."""
        batch: list[Waiting] = []
        size = 0
        with self._lock:
            while self._waiting and len(batch) < CALL_MERGES_MAX:
                merge, future = self._waiting[0]
                size += merge.ByteSize()
                if batch and size > CALL_BYTES_MAX:
                    break
                self._waiting.popleft()
                if not future.cancelled():
                    batch.append((merge, future))
            if not batch:
                self._callers -= 1
        return batch

    def _call(self, batch: list[Waiting]) -> MergeStatesResponse:
        request = MergeStatesRequest(merges=[merge for merge, _ in batch])
        abandoned.set(lambda: all(future.cancelled() for _, future in batch))

        def attempt(node: Connection, seconds: float) -> MergeStatesResponse:
            method: Callable[..., MergeStatesResponse] = node.method("Subscriptions", "MergeStates")
            return self._link.ask(node, method, request, seconds)

        return self._link.retry(attempt, CALL_SECONDS_MAX)


def _explained(error: BaseException) -> BaseException:
    if not isinstance(error, SeriatimError):
        return error
    copy = copy_of(error, unknown=False)
    copy.text = f"a node must merge the new state with the stored one (MergeStates): {error.text}"
    return copy
