"""The threads of a producer: four send the requests, and one resolves the futures in order."""

import asyncio
import contextlib
import math
import os
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future

from .._awaiting import running_future
from .._errors import SeriatimError, copy_of, require
from .._log import log
from .._threads import start_thread
from .._transport.link import Link
from .._wire import is_name
from ..v1.broker_pb2 import GetCapabilitiesResponse
from .exchange import Exchange
from .futures import LoopFuture
from .group import Group, Identity
from .groups import Groups
from .losses import Flush, Losses, current_owner
from .producer_name import ProducerName
from .send import Receipts, Send

REQUESTS_IN_FLIGHT_MAX = 4
# A send with an id, a condition or timers can take a round trip of its own. A full buffer of such
# sends to one group would not be stored in time, so their callers wait sooner.
GROUP_RUNS_MAX = 256
# Callers that wait may overfill the buffer by this much. Many leave, if they have a timeout.
OVERFILL_BYTES_MAX = 64 << 20
DEFAULT_LIMITS = GetCapabilitiesResponse(message_bytes_max=2**20, request_bytes_max=2**22, request_messages_max=2**16)

Reports = list[tuple[Send, Receipts | SeriatimError]]


class Pipeline:
    """A send that waits for space has its place in its group already. Only its caller waits.

    So waiting keeps the order of the callers, and no send is too large for the buffer.
    """

    def __init__(self, link: Link, name: ProducerName | None, timeout: float, buffer_bytes_max: int):
        self.timeout = timeout
        self.exchange = Exchange(link, name, self._adopt, self._release)
        self._link = link
        self._groups = Groups(buffer_bytes_max, name is not None, link.credentials.has_supplier, link.outage)
        self._lock = threading.RLock()
        self._sendable = threading.Condition(self._lock)
        self._reportable = threading.Condition(self._lock)
        self._progress = threading.Condition(self._lock)  # A group might have become idle.
        self._is_sender_called = False  # A sender will look at the groups, so a send wakes none.
        self._next_expiry = math.inf  # The reporter wakes by itself at this time.
        self._reporter: threading.Thread | None = None
        self._is_closed = link.is_closed
        self._has_ended = False  # The reporter takes no further flush.
        self._process = os.getpid()
        self._sends = 0  # It numbers them.
        self._losses = Losses(self._lock)
        self._flushes: list[Flush] = []
        self._waits: list[tuple[Send, Callable[[], bool], Future[None]]] = []

    def is_in_callback(self) -> bool:
        return threading.current_thread() is self._reporter

    def add(self, send: Send, *, may_overfill: bool) -> None:
        groups = self._groups
        with self._lock:
            if self._is_closed:
                raise SeriatimError("CLOSED", "the producer is closed")
            if self._reporter is None:
                self._start()
            if self._process != os.getpid():
                raise SeriatimError("CLOSED", "make a new client after a fork")
            if error := groups.obstacle(send):
                if send.owner or send.is_awaited:
                    raise error
                self._losses.add(error, send.future, None, ())
                _end_span(send, error)
                send.report(error)
                return
            if send.memory > groups.free_bytes and (not may_overfill or -groups.free_bytes > OVERFILL_BYTES_MAX):
                raise SeriatimError("BUFFER_FULL", "wait for earlier sends, or use `enqueue` in one loop")
            self._sends = send.number = self._sends + 1
            send.deadline = max(send.deadline, time.monotonic() + self.timeout)
            # These come first, because a signal handler might raise at any point.
            if not self._is_sender_called:
                self._sendable.notify()
                self._is_sender_called = True
            if send.deadline < self._next_expiry:
                self._reportable.notify()
                self._next_expiry = send.deadline
            groups.add(send)

    def space_for(self, send: Send) -> Future[None] | None:
        """Gives what the caller of an added send has to wait for, if anything."""
        groups = self._groups
        if groups.free_bytes >= 0 and not send.own_run:
            return None
        with self._lock:
            if (group := groups.pending.get(send)) is None:
                return None

            def has_space() -> bool:
                return groups.free_bytes >= 0 and not (send.own_run and len(group.sends) > GROUP_RUNS_MAX)

            if has_space():
                return None
            space: Future[None] = running_future()
            self._waits.append((send, has_space, space))
            return space

    def abandon(self, send: Send) -> None:
        """The caller has stopped waiting without a result, so a failure is a loss."""
        with self._lock:
            if send.is_awaited and send.error and all(send is not one for one, _ in self._groups.results):
                self._losses.add(send.error, send.future, None, ())
            send.is_awaited = False

    def withdraw(self, call: Send) -> SeriatimError:
        """Ends a call whose caller stops waiting, and gives its error."""
        with self._lock:
            self._groups.withdraw(call)
            self._reportable.notify()
            return call.error or SeriatimError("DEADLINE", "the message was stored as the time ran out", True)

    def note_refusal(self, topic: str, group: str, error: Exception) -> None:
        """The client has refused a send at the call."""
        if is_name(topic) and is_name(group):
            cause = (
                copy_of(error, unknown=False)
                if isinstance(error, SeriatimError)
                else SeriatimError("INVALID_MESSAGE", repr(error))
            )
            with self._lock:
                self._groups.halt_if_named((topic, group), cause)

    def resume(self, key: tuple[str, str]) -> None:
        with self._lock:
            self._groups.resume(key)

    @contextlib.contextmanager
    def resuming(self, keys: Sequence[tuple[str, str]]) -> Iterator[None]:
        """Waits until the groups have no run, and resumes them if the block succeeds."""
        groups = self._groups
        with self._lock:
            is_idle = self._progress.wait_for(lambda: not any(map(groups.is_busy, keys)), self.timeout)
            require(is_idle, "a send to one of these groups might still be stored", "DEADLINE")
            halts = {key: groups.halted.get(key) for key in keys}
        yield
        with self._lock:
            for key, halt in halts.items():
                if groups.halted.get(key) is halt:
                    groups.resume(key)

    def flush(self, *, closes: bool = False) -> Flush:
        """It ends after the futures of all earlier sends. Only `tell` takes its losses away."""
        with self._lock:
            self._is_closed |= closes
            owner = None if closes else current_owner()
            open_sends = len(self._groups.pending) + len(self._groups.results)
            flush = Flush(self._sends, open_sends, owner, self._losses.so_far(owner))
            if self._reporter and self._reporter.is_alive() and not self._has_ended:
                self._flushes.append(flush)
                self._reportable.notify()
            else:
                flush.ended.set_result(None)
            return flush

    def tell(self, flush: Flush) -> list[tuple[SeriatimError, int]]:
        with self._lock:
            return self._losses.tell(flush)

    def _start(self) -> None:
        self._process = os.getpid()
        for _ in range(REQUESTS_IN_FLIGHT_MAX):
            start_thread(self._send_batches)
        self._reporter = start_thread(self._report)

    def _adopt(self, fresh: Identity) -> Identity:
        with self._lock:
            self._groups.identity = self._groups.identity or fresh
            return self._groups.identity

    def _release(self, runs: list[Group]) -> tuple[list[Group], list[Group]]:
        with self._lock:
            return self._groups.release(runs)

    def _send_batches(self) -> None:
        groups = self._groups
        while True:
            # During the back-off, a run that is not in flight can still fail as "not applied".
            if pause := self._link.outage.seconds_left():
                time.sleep(pause)
            with self._lock:
                self._is_sender_called = False
                if self._is_closed and not groups.pending:
                    return
                if not (batch := groups.take(self._link.limits or DEFAULT_LIMITS)):
                    self._sendable.wait(groups.delayed[0][0] - time.monotonic() if groups.delayed else None)
                    continue
                self._sendable.notify()
            results = self.exchange.attempt(batch)
            with self._lock:
                groups.settle(batch, results)
                self._reportable.notify()

    def _report(self) -> None:
        """The callbacks of the futures run without the lock."""
        while True:
            with self._lock:
                self._next_expiry = self._groups.expire()
                self._progress.notify_all()
                reports, self._groups.results = self._groups.results, []
                flushes = self._account(reports)
                spaces = self._end_waits()
                if not (reports or flushes or spaces):
                    if self._is_closed and not self._groups.pending:
                        self._has_ended = True
                        self._sendable.notify_all()
                        return
                    self._reportable.wait(min(self._next_expiry - time.monotonic(), threading.TIMEOUT_MAX))
            _deliver(reports)
            for space in spaces:
                space.set_result(None)
            for flush in flushes:
                flush.ended.set_result(None)

    def _account(self, reports: Reports) -> list[Flush]:
        """Counts the failures. Returns the flushes that these reports complete."""
        for send, result in reports:
            flushes = [flush for flush in self._flushes if send.number <= flush.last_send] if self._flushes else ()
            for flush in flushes:
                flush.open_sends -= 1
            if isinstance(result, SeriatimError) and not send.is_awaited:
                send.loss = self._losses.add(result, send.future, send.owner, flushes)
        complete = [flush for flush in self._flushes if flush.open_sends <= 0]
        self._flushes = [flush for flush in self._flushes if flush.open_sends > 0]
        return complete

    def _end_waits(self) -> list[Future[None]]:
        waits, self._waits, ended = self._waits, [], []
        for send, has_space, space in waits:
            if send not in self._groups.pending or has_space():
                ended.append(space)
            else:
                self._waits.append((send, has_space, space))
        return ended


def _deliver(reports: Reports) -> None:
    """Wakes each event loop once for all its futures."""
    by_loop: dict[asyncio.AbstractEventLoop, Reports] = {}
    for send, result in reports:
        try:
            if send.end_span:
                _end_span(send, result)
            if isinstance(send.future, LoopFuture):
                by_loop.setdefault(send.future.get_loop(), []).append((send, result))
            else:
                send.report(result)
        except BaseException:  # A future catches only Exception, and so not SystemExit.
            log.exception("a callback failed")
    for loop, its_reports in by_loop.items():
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            loop.call_soon_threadsafe(_report_all, its_reports)


def _report_all(reports: Reports) -> None:
    for send, result in reports:
        send.report(result)


def _end_span(send: Send, result: Receipts | SeriatimError) -> None:
    if send.end_span:
        try:
            send.end_span(result)
        except Exception:
            log.exception("the tracer failed")
