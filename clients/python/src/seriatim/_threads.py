"""The package's threads. All are daemons, so a hung handler does not keep the program alive."""

import contextlib
import contextvars
import math
import os
import threading
import weakref
from collections import deque
from collections.abc import Callable, Iterable

from ._log import log

IDLE_SECONDS_MAX = 60


class ThreadPool:
    """Runs functions in reused threads. A function that blocks delays no other.

    One thread at a time is being woken. When it takes a function and sees more, it wakes the next
    thread. So quick functions share few threads, and slow ones get a thread each.
    """

    def __init__(self, threads_max: float = math.inf):
        self._threads_max = threads_max
        self._is_closed = False
        self._reset()
        _pools.add(self)

    def _reset(self) -> None:
        self._queue: deque[Callable[[], object]] = deque()
        self._lock = threading.Lock()
        self._idle: list[threading.Lock] = []  # Each idle thread waits for its lock.
        self._threads = 0
        self._is_waking = False

    def waiting(self) -> int:
        """The number of functions that have no thread yet."""
        return len(self._queue)

    def submit(self, function: Callable[[], object]) -> None:
        """Raises RuntimeError if the function needs a new thread, and the system refuses it."""
        self._queue.append(function)
        if self._wake():
            return
        with contextlib.suppress(ValueError):  # Another thread has taken it meanwhile.
            self._queue.remove(function)
            raise RuntimeError("can't start a new thread")

    def submit_all(self, functions: Iterable[Callable[[], object]]) -> None:
        """If the system refuses a new thread, the functions wait for a running one."""
        self._queue.extend(functions)
        if not self._wake() and self._threads == 0:
            raise RuntimeError("can't start a new thread")

    def close(self) -> None:
        """Ends each thread as soon as it is idle."""
        with self._lock:
            self._is_closed = True
            while self._idle:
                self._idle.pop().release()

    def _wake(self) -> bool:
        try:
            return self._wake_one()
        except BaseException:  # For example Ctrl-C. A second waking does no harm, but none does.
            self._is_waking = False
            raise

    def _wake_one(self) -> bool:
        with self._lock:
            if self._is_waking or not self._queue:
                return True
            if self._idle:
                self._is_waking = True
                self._idle.pop().release()
                return True
            if self._threads >= self._threads_max:
                return True
            self._is_waking = True
            self._threads += 1
        try:
            start_thread(self._work)
        except RuntimeError:  # Also Python 3.12 at exit.
            with self._lock:
                self._is_waking = False
                self._threads -= 1
            return False
        return True

    def _work(self) -> None:
        gate = threading.Lock()
        gate.acquire()
        self._is_waking = False
        while True:
            self._run_queue()
            if not self._rest(gate):
                return

    def _run_queue(self) -> None:
        queue = self._queue
        while True:
            try:
                function = queue.popleft()
            except IndexError:
                return
            if queue and not self._is_waking:
                self._wake()
            try:
                function()
            except BaseException:
                log.exception("a background function failed")

    def _rest(self, gate: threading.Lock) -> bool:
        """Waits for more work. Returns False if the thread shall end."""
        with self._lock:
            if self._queue:
                return True
            if self._is_closed:
                self._threads -= 1
                return False
            self._idle.append(gate)
        if not gate.acquire(timeout=IDLE_SECONDS_MAX):
            with self._lock:
                if gate in self._idle:
                    self._idle.remove(gate)
                    self._threads -= 1
                    return False
            gate.acquire()
        self._is_waking = False
        return True


def _reset_pools() -> None:
    """The child of a fork has none of its parent's threads."""
    for pool in _pools:
        pool._reset()


_pools: weakref.WeakSet[ThreadPool] = weakref.WeakSet()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_reset_pools)


def start_thread(function: Callable[..., object], *args: object) -> threading.Thread:
    # From Python 3.14, a thread can inherit the context, and so the cancellation of one call.
    thread = threading.Thread(target=contextvars.Context().run, args=(function, *args), name="seriatim", daemon=True)
    thread.start()
    return thread
