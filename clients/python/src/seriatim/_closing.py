"""How a client or a producer closes in places where it must neither wait nor raise."""

import contextlib
import inspect
import itertools
import signal
import traceback
from collections.abc import Callable, Iterator
from types import FrameType

from ._errors import SendsLostError
from ._log import log
from ._threads import start_thread

CLOSE_SECONDS_MAX = 2  # In a signal handler or a callback.
_LOCKING_PACKAGES = ("seriatim._sending.", "seriatim._transport.")
_LOCKING_MODULES = {__name__, "seriatim._client", "seriatim._producer", "concurrent.futures._base", "logging"}


def close_without_deadlock(close: Callable[[], None]) -> None:
    """A signal handler or a callback runs inside other code, which `close` might wait for."""
    frames = [frame for frame, _ in traceback.walk_stack(inspect.currentframe())]

    def run() -> None:
        try:
            close()
        except SendsLostError as error:
            log.error("%s", error)  # The interrupted code would take it for its own error.

    if any(map(_takes_locks, itertools.dropwhile(_takes_locks, frames))):
        start_thread(run).join(CLOSE_SECONDS_MAX)
    elif any(map(_handles_signal, frames)):
        run()
    else:
        close()


@contextlib.contextmanager
def keeping(raised: object) -> Iterator[None]:
    """At the end of a `with` block, lost sends must not hide the block's own exception."""
    try:
        yield
    except SendsLostError as error:
        if not isinstance(raised, BaseException):
            raise
        log.error("%s", error)
        raised.add_note(f"Seriatim: {error}")


def _handles_signal(frame: FrameType) -> bool:
    """A signal handler gets the frame that it has interrupted, which is also its caller."""
    names, rest, _, values = inspect.getargvalues(frame)
    if any(name not in values for name in (*names, rest) if name):  # It has deleted its arguments.
        handlers = map(signal.getsignal, signal.valid_signals())
        return any(getattr(handler, "__code__", None) is frame.f_code for handler in handlers)
    more = values.get(rest or "")
    arguments = (*map(values.get, names), *(more if isinstance(more, tuple) else ()))
    return frame.f_back is not None and any(one is frame.f_back for one in arguments)


def _takes_locks(frame: FrameType) -> bool:
    module = frame.f_globals.get("__name__") or ""
    if module == "seriatim._threads":  # Handlers run in its other functions, and may wait.
        return frame.f_code.co_name in ("_wake", "close")
    return module in _LOCKING_MODULES or module.startswith(_LOCKING_PACKAGES)
