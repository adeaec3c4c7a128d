"""Finds a node that gives no answer, sooner than a time limit would."""

import contextlib
import contextvars
import functools
import math
import queue
import threading
import time
from collections.abc import Callable, Sequence
from typing import TypeVar

import grpc

from .._errors import SeriatimError
from .._threads import ThreadPool
from .status import is_refusal

Out = TypeVar("Out")
# An answer is late after these times. A node sends a heartbeat every second.
CALL_LATE_SECONDS, HEARTBEAT_LATE_SECONDS = 0.4, 1.1
# A check counts looks and not time, so a pause of this process or a held GIL counts only once.
LOOK_SECONDS, LOOKS_MAX = 0.1, 30
PAUSE_LOOKS = 10  # A node may pause for this long.
# After a slow check, the endpoint's next one waits longer. That spares a slow link.
CHECK_INTERVAL_FACTOR, CHECK_INTERVAL_SECONDS_MAX = 10, 3
# After SERIES_MAX verdicts, each within this time of the last, checks stop for this time.
# So wrong verdicts can't stop a transfer again and again.
VERDICT_INTERVAL_SECONDS = 30
SERIES_MAX = 3
VERDICT_LIFE_SECONDS = 2
# A probe outlives its check: with TLS, a node distrusts an address that hangs up early.
PROBE_LIFE_SECONDS = 20


class SilentNodeError(Exception):
    """The client has given up a late call."""


class SilenceCheck:
    """Tells a silent node from a slow answer.

    It sends a probe to the node and one to the next endpoint, and compares when they answer. Any
    other answer counts like that to a probe. `probe` makes one call on a new connection.
    """

    def __init__(self, endpoints: Sequence[str], probe: Callable[[str], object], pool: ThreadPool):
        self._endpoints = list(dict.fromkeys(endpoints))
        self._probe = probe
        self._pool = pool
        self._lock = threading.RLock()  # A signal handler can call the client.
        self._answers = dict.fromkeys(endpoints, 0)
        self._next_check = dict.fromkeys(endpoints, -math.inf)
        self._silent_until = dict.fromkeys(endpoints, -math.inf)
        self._series = 0
        self._series_until = -math.inf
        self._rest_until = -math.inf

    def watch(self, endpoint: str, call: Callable[[], Out], wait_seconds: float = 0) -> Out:
        """Gives the result of a blocking call, or raises SilentNodeError.

        Only the end of its channel can end such a call, and others may still need that channel. So
        the call runs in another thread, which the caller can leave behind. The node may wait for
        `wait_seconds` before its answer is due.
        """
        ends: queue.SimpleQueue[tuple[Out] | Exception] = queue.SimpleQueue()

        def run() -> None:
            try:
                ends.put((self._listen(endpoint, call),))
            except Exception as error:
                ends.put(error)

        if len(self._endpoints) < 2 or not self._start(run):
            return call()
        wait = wait_seconds + CALL_LATE_SECONDS
        while True:
            with contextlib.suppress(queue.Empty):
                end = ends.get(timeout=wait)
                break
            if self.is_silent(endpoint):
                raise SilentNodeError
            wait = LOOK_SECONDS
        if isinstance(end, Exception):
            raise end
        return end[0]

    def heard(self, endpoint: str) -> None:
        """Notes an answer on any call or stream. It ends a verdict."""
        with self._lock:
            self._answers[endpoint] += 1
            self._silent_until[endpoint] = -math.inf

    def is_silent(self, endpoint: str) -> bool:
        """Gives the verdict, and starts a check if one is due. Ask only if an answer is late."""
        with self._lock:
            now = time.monotonic()
            if len(self._endpoints) > 1 and now >= max(self._next_check[endpoint], self._rest_until):
                self._next_check[endpoint] = math.inf
                self._start(lambda: self.check(endpoint))
            return now < self._silent_until[endpoint]

    def check(self, endpoint: str) -> None:
        began, answers = time.monotonic(), self._answers[endpoint]
        silent = self.compare(endpoint, self._endpoints[(self._endpoints.index(endpoint) + 1) % len(self._endpoints)])
        with self._lock:
            now = time.monotonic()
            self._next_check[endpoint] = now + min(CHECK_INTERVAL_FACTOR * (now - began), CHECK_INTERVAL_SECONDS_MAX)
            if silent and self._answers[endpoint] == answers:
                self._silent_until[endpoint] = now + VERDICT_LIFE_SECONDS
                self._series = self._series + 1 if now < self._series_until else 1
                self._series_until = now + VERDICT_INTERVAL_SECONDS
                if self._series >= SERIES_MAX:
                    self._rest_until = self._series_until

    def compare(self, suspect: str, other: str) -> bool:
        """True if the suspect has not answered in twice the other's time, plus a pause."""
        before, other_looks = self._answers.copy(), 0
        ended = self._send_probe(suspect)
        self._send_probe(other)
        for looks in range(1, LOOKS_MAX + 1):
            time.sleep(LOOK_SECONDS)
            # A refused connection is an answer: a node that stops in order finishes its calls.
            if ended.is_set() or self._answers[suspect] != before[suspect]:
                return False
            if self._answers[other] != before[other]:
                other_looks = other_looks or looks
                if looks >= 2 * other_looks + PAUSE_LOOKS:
                    return True
        return False

    def _send_probe(self, endpoint: str) -> threading.Event:
        """Returns the event for the end of the probe."""
        ended = threading.Event()

        def run() -> None:
            with contextlib.suppress(grpc.RpcError, SeriatimError):
                self._listen(endpoint, lambda: self._probe(endpoint))
            ended.set()

        if not self._start(run):
            ended.set()
        return ended

    def _listen(self, endpoint: str, call: Callable[[], Out]) -> Out:
        try:
            response = call()
        except grpc.RpcError as error:
            if is_refusal(error):
                self.heard(endpoint)
            raise
        self.heard(endpoint)
        return response

    def _start(self, function: Callable[[], None]) -> bool:
        try:
            self._pool.submit(functools.partial(contextvars.copy_context().run, function))
        except RuntimeError:  # Python 3.12 starts no thread at exit.
            return False
        return True
