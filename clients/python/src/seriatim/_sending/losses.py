"""Counts the failed sends that `flush` and `close` report."""

from __future__ import annotations

import math
import threading
import time
from collections import Counter
from collections.abc import Iterable
from concurrent.futures import Future
from dataclasses import dataclass, field

from .._awaiting import running_future
from .._errors import SendsLostError, SeriatimError, log
from .futures import SendFuture

LOG_INTERVAL_SECONDS = 10


class Losses:
    """It keeps only the first error of each kind, so its size is bounded."""

    def __init__(self) -> None:
        self._first: dict[tuple[str, bool], SeriatimError] = {}
        self._added: Counter[tuple[str, bool]] = Counter()
        self._seen: Counter[tuple[str, bool]] = Counter()

    def add(self, error: SeriatimError) -> None:
        kind = (error.code, error.unknown)
        self._first.setdefault(kind, error)
        self._added[kind] += 1

    def add_unless_seen(self, error: SeriatimError, future: SendFuture, lock: threading.RLock) -> None:
        """Counts the error until the program looks at its future."""
        self.add(error)
        counted = [(error.code, error.unknown)]

        def forget() -> None:
            with lock:
                self._seen.update(counted)
                counted.clear()

        future.when_seen(forget)

    def absorb(self, earlier: Losses) -> None:
        self._first = self._first | earlier._first
        self._added = earlier._added - earlier._seen + self._added

    def error(self) -> SendsLostError | None:
        kinds = self._added - self._seen
        if not kinds:
            return None
        counts: Counter[str] = Counter()
        for (code, _), count in kinds.items():
            counts[code] += count
        return SendsLostError(self._first[next(iter(kinds))], counts, any(unknown for _, unknown in kinds))


@dataclass(eq=False)
class Flush:
    """Waits for the sends up to a number."""

    last_send: int
    open_sends: int
    losses: Losses | None  # None: it only waits.
    ended: Future[None] = field(default_factory=running_future)

    def end(self) -> None:
        if self.losses and (error := self.losses.error()):
            self.ended.set_exception(error)
        else:
            self.ended.set_result(None)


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


def merged(errors: Iterable[SendsLostError]) -> SendsLostError:
    """Makes one error from those of several producers."""
    errors = list(errors)
    counts = sum((Counter(error.counts) for error in errors), Counter[str]())
    return SendsLostError(errors[0].first, counts, any(error.unknown for error in errors))
