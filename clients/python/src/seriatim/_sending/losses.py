"""Counts the failed sends that `flush` and `close` report."""

import asyncio
import copy
import math
import threading
import time
import weakref
from collections import Counter, deque
from collections.abc import Iterable, Sequence
from concurrent.futures import Future
from dataclasses import dataclass, field

from .._awaiting import running_future
from .._errors import SendsLostError, SeriatimError
from .._log import log
from .futures import SendFuture

LOG_INTERVAL_SECONDS = 10
# With this many losses, the producer stops telling their owners apart.
LOSSES_MAX = 10_000
# These concern only the send that has the condition or the id.
CONDITION_FAILED = {"SEQUENCE_CONFLICT", "ID_REUSED", "TOO_MANY_IDS"}

Owner = weakref.ref[object]
"""A thread or an asyncio task."""


def current_owner() -> Owner:
    try:
        task = asyncio.current_task()
    except RuntimeError:  # This thread runs no event loop.
        task = None
    return weakref.ref(task or threading.current_thread())


@dataclass(eq=False)
class Loss:
    """Failed sends with the same owner, code and outcome."""

    first: SeriatimError
    owner: Owner | None
    failed: int = 0
    unseen: int = 0  # The program has not read the results of so many.
    is_told: bool = False  # A flush has raised it.


@dataclass(eq=False)
class Flush:
    """Waits for the sends up to a number."""

    last_send: int
    open_sends: int
    owner: Owner | None  # None: it closes the producer.
    earlier: list[Loss]
    pending: list[Loss] = field(default_factory=list)  # Of the sends that it has waited for.
    ended: Future[None] = field(default_factory=running_future)

    def count(self, loss: Loss, *, has_waited: bool) -> int:
        """Says how many of these sends it reports."""
        # A program that reads a conflict has expected it.
        return loss.failed if has_waited and loss.first.code not in CONDITION_FAILED else loss.unseen


class Losses:
    """A loss stays until a flush has raised it, and until its owner's flush has."""

    def __init__(self, lock: threading.RLock):
        self._lock = lock  # The callers of the methods hold it.
        self._untold: list[Loss] = []
        self._for_owners: deque[Loss] = deque(maxlen=LOSSES_MAX)
        self._growing: dict[object, Loss] = {}

    def add(self, error: SeriatimError, future: SendFuture, owner: Owner | None, flushes: Sequence[Flush]) -> Loss:
        owner = owner if len(self._untold) < LOSSES_MAX else None
        kind = (id(owner), error.code, error.unknown, *flushes)
        loss = self._growing.get(kind) or Loss(error, owner)
        if not loss.failed:
            self._growing[kind] = loss
            self._untold.append(loss)
            for flush in flushes:
                flush.pending.append(loss)
        loss.failed += 1
        loss.unseen += 1

        def see() -> None:
            with self._lock:
                if future._on_seen:  # Two threads can read the result at once.
                    future._on_seen = None
                    loss.unseen -= 1

        future._on_seen = see
        if future._is_seen:
            see()
        return loss

    def so_far(self, owner: Owner | None) -> list[Loss]:
        """Gives what a flush that begins now has to report. These losses grow no more."""
        self._growing.clear()
        return [*(loss for loss in self._for_owners if loss.owner is owner), *self._untold]

    def tell(self, flush: Flush) -> list[tuple[SeriatimError, int]]:
        """Gives the errors of an ended flush, each with its number of sends."""
        counts = [(loss.first, flush.count(loss, has_waited=False)) for loss in flush.earlier]
        counts += [(loss.first, flush.count(loss, has_waited=True)) for loss in flush.pending]
        told = {*flush.earlier, *flush.pending}
        if told:
            self._for_owners += [loss for loss in told if loss.owner and loss.unseen and not loss.is_told]
            left = (loss for loss in self._for_owners if not (loss in told and loss.owner is flush.owner))
            self._for_owners = deque(left, LOSSES_MAX)
            self._untold = [loss for loss in self._untold if loss not in told]
        for loss in told:
            loss.is_told = True
        return [(error, count) for error, count in counts if count]


def raise_if_any(losses: Iterable[tuple[SeriatimError, int]]) -> None:
    errors, counts = [], Counter[str]()
    for error, count in losses:
        errors.append(error)
        counts[error.code] += count
    if errors:
        raise SendsLostError(_without_receipt(errors[0]), counts, any(error.unknown for error in errors))


def _without_receipt(error: SeriatimError) -> SeriatimError:
    """With the first receipt, the caller of a flush could get the reply to another's request."""
    if error.first_receipt is None:
        return error
    shared = copy.copy(error)
    shared.first_receipt = None
    return shared


class FailureLog:
    """Logs the first failed send of each code, and then one line in 10 seconds."""

    def __init__(self) -> None:
        self._logged_at: dict[str, float] = {}
        self._skipped: Counter[str] = Counter()

    def note(self, group: str, error: SeriatimError) -> None:
        now = time.monotonic()
        if now < self._logged_at.get(error.code, -math.inf) + LOG_INTERVAL_SECONDS:
            self._skipped[error.code] += 1
            return
        self._logged_at[error.code] = now
        skipped = self._skipped.pop(error.code, 0)
        more = f" (and {skipped} more since the last line)" if skipped else ""
        log.warning("a send to group %r failed%s: %s", group, more, error)
