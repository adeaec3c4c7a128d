"""Lets the cluster refuse a request that arrives after the client has given it up."""

import contextlib
import itertools
import os
import secrets
import threading
from collections.abc import Callable, Iterator

import grpc

from .._awaiting import abandoned
from .._errors import require
from .status import error_of

# A header names at most this many earlier attempts. The client forgets the oldest ones.
GIVEN_UP_MAX = 256


class Attempts:
    """Numbers a client's calls, and keeps those whose outcome it has never learned."""

    def __init__(self) -> None:
        self._client = ""
        self._process: int | None = None
        self._numbers = itertools.count(1)
        self._given_up: dict[type, tuple[int, ...]] = {}
        self._open: dict[int, tuple[type, Callable[[], bool]]] = {}
        self._lock = threading.RLock()  # A signal handler can call the client.

    @contextlib.contextmanager
    def numbered(self, request: object) -> Iterator[tuple[str, str]]:
        """Gives the header for one attempt. It names the given-up attempts of the same method."""
        method, is_abandoned = type(request), abandoned.get()
        with self._lock:
            # A repeat may have its header already, which could not name this attempt.
            require(not is_abandoned(), "the call was cancelled", "DEADLINE")
            if self._process != os.getpid():  # The children of a fork would share their numbers.
                self._client, self._process = secrets.token_urlsafe(12), os.getpid()
            # The thread of a cancelled call still waits for its answer.
            for earlier, (_, was_abandoned) in self._open.copy().items():
                if was_abandoned():
                    self._give_up(earlier)
            number, named = next(self._numbers), self._given_up.get(method, ())
            self._open[number] = method, is_abandoned
        try:
            yield "seriatim-attempt", " ".join(map(str, (self._client, number, *named)))
        except BaseException as error:
            if not isinstance(error, grpc.RpcError) or error_of(error, "").unknown:
                self._give_up(number)
            raise
        finally:
            with self._lock:
                self._open.pop(number, None)
        if named:
            with self._lock:
                self._given_up[method] = tuple(one for one in self._given_up[method] if one not in named)

    def _give_up(self, number: int) -> None:
        with self._lock:
            if entry := self._open.pop(number, None):
                method, _ = entry
                self._given_up[method] = (*self._given_up.get(method, ()), number)[-GIVEN_UP_MAX:]
