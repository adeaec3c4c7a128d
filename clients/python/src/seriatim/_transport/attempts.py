"""Lets the cluster refuse a request that arrives after the client has given it up."""

import contextlib
import itertools
import os
import secrets
import threading
from collections.abc import Iterator

import grpc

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
        self._lock = threading.RLock()  # A signal handler can call the client.

    @contextlib.contextmanager
    def numbered(self, request: object) -> Iterator[tuple[str, str]]:
        """Gives the header for one attempt. It names the given-up attempts of the same method."""
        method = type(request)
        with self._lock:
            if self._process != os.getpid():  # The children of a fork would share their numbers.
                self._client, self._process = secrets.token_urlsafe(12), os.getpid()
            number, named = next(self._numbers), self._given_up.get(method, ())
        try:
            yield "seriatim-attempt", " ".join(map(str, (self._client, number, *named)))
        except BaseException as error:
            if not isinstance(error, grpc.RpcError) or error_of(error, "").unknown:
                with self._lock:
                    self._given_up[method] = (*self._given_up.get(method, ()), number)[-GIVEN_UP_MAX:]
            raise
        if named:
            with self._lock:
                self._given_up[method] = tuple(one for one in self._given_up[method] if one not in named)
