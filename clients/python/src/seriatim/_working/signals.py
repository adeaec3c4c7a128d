"""The first SIGINT or SIGTERM stops the main thread's workers. The program's handlers stay."""

import asyncio
import contextlib
import os
import signal
import threading
from collections.abc import Callable, Iterator

WAKE_SECONDS = 0.25
_DEFAULTS: dict[int, "signal._HANDLER"] = {signal.SIGINT: signal.default_int_handler, signal.SIGTERM: signal.SIG_DFL}
_stops: list[Callable[[], None]] = []


@contextlib.contextmanager
def stop_on_signals(stop: Callable[[], None], wanted: bool) -> Iterator[None]:
    if not wanted or threading.current_thread() is not threading.main_thread():
        yield
        return
    _stops.append(stop)
    try:
        for number, default in _DEFAULTS.items():
            if signal.getsignal(number) == default:
                signal.signal(number, _on_signal)
        yield
    finally:
        _stops.remove(stop)
        if not _stops:
            _restore_defaults()


@contextlib.contextmanager
def waking(loop: asyncio.AbstractEventLoop) -> Iterator[None]:
    """Wakes the loop regularly, because Python runs a signal's handler only then.

    A signal itself does not wake the loop if it comes just before the loop sleeps, or if another
    thread takes it.
    """
    timer: asyncio.TimerHandle

    def wake() -> None:
        nonlocal timer
        timer = loop.call_later(WAKE_SECONDS, wake)

    timer = loop.call_later(WAKE_SECONDS, wake)
    try:
        yield
    finally:
        timer.cancel()


def _on_signal(*_: object) -> None:
    _restore_defaults()
    for stop in _stops:
        stop()


def _restore_defaults() -> None:
    for number, default in _DEFAULTS.items():
        if signal.getsignal(number) == _on_signal:
            signal.signal(number, default)


if hasattr(os, "register_at_fork"):  # A forked child has no worker, so it gets the defaults back.
    os.register_at_fork(after_in_child=_restore_defaults)
