"""How a client or a producer closes in places where it must neither wait nor raise."""

import concurrent.futures
import contextlib
import inspect
import itertools
import traceback
from collections.abc import Callable, Iterator

from ._awaiting import running_future
from ._errors import SendsLostError, log
from ._threads import start_thread

CLOSE_SECONDS_MAX = 2  # In a signal handler or a callback.
_LOCKING_PACKAGES = ("seriatim._sending.", "seriatim._transport.")
_LOCKING_MODULES = {__name__, "seriatim._client", "seriatim._producer", "concurrent.futures._base", "logging"}


def close_without_deadlock(close: Callable[[], None]) -> None:
    """A signal handler or a callback runs inside other code, which `close` might wait for."""
    modules = (frame.f_globals.get("__name__") or "" for frame, _ in traceback.walk_stack(inspect.currentframe()))
    if not any(map(_takes_locks, itertools.dropwhile(_takes_locks, modules))):
        close()
        return
    ended = running_future()

    def run() -> None:
        try:
            close()
            ended.set_result(None)
        except SendsLostError as error:
            log.error("%s", error)  # The caller might have stopped waiting.
            ended.set_exception(error)

    start_thread(run)
    if concurrent.futures.wait([ended], CLOSE_SECONDS_MAX).done:
        ended.result()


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


def _takes_locks(module: str) -> bool:
    return module in _LOCKING_MODULES or module.startswith(_LOCKING_PACKAGES)
