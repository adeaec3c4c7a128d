"""Waits for the merge of a step's state, in the thread or the event loop of its handler."""

import asyncio
import contextlib
import itertools
import time
from collections.abc import Iterator
from concurrent.futures import CancelledError, Future

from .._errors import Postpone
from .._log import log
from .._state_merges import StateMerges
from .._stored_state import Merge
from ..v1.subscription_pb2 import MergedState
from .outcomes import is_logged

POSTPONE_SECONDS = 1
# The rest of a task's time lets the postponement reach the node before the task fails.
TIME_LEFT_SHARE = 0.8


class StepMerges:
    """The merges of one worker. A failed call postpones the step: no message is to blame."""

    def __init__(self, name: str, calls: StateMerges):
        self._name = name
        self._calls = calls
        self._failures = itertools.count(1)  # In a row.

    def run(self, merge: Merge, deadline: float | None, cancelled: Future[None]) -> bytes:
        while True:
            with self._asking(merge, cancelled) as answer:
                result = answer.result(_seconds_until(deadline))
            if state := merge.take(result):
                return state

    async def run_async(self, merge: Merge, deadline: float | None, cancelled: Future[None]) -> bytes:
        while True:
            with self._asking(merge, cancelled) as answer:
                result = await asyncio.wait_for(asyncio.wrap_future(answer), _seconds_until(deadline))
            if state := merge.take(result):
                return state

    @contextlib.contextmanager
    def _asking(self, merge: Merge, cancelled: Future[None]) -> Iterator[Future[MergedState]]:
        answer = self._calls.submit(merge.request)
        cancelled.add_done_callback(lambda _: answer.cancel())
        try:
            yield answer
        except (CancelledError, asyncio.CancelledError):
            raise Postpone(POSTPONE_SECONDS, "the merge of the state was cancelled") from None
        except Exception as error:
            answer.cancel()
            reason = str(error) or "no node has merged the state within the task's time"
            if is_logged(next(self._failures)):
                log.error("%s postpones a step: %s", self._name, reason)
            raise Postpone(POSTPONE_SECONDS, reason) from error
        self._failures = itertools.count(1)


def _seconds_until(deadline: float | None) -> float | None:
    return None if deadline is None else max(0, deadline - time.monotonic()) * TIME_LEFT_SHARE
