"""Warns once if the process forks with an open client, and its grpcio might not survive that."""

import os
import re
import threading
import weakref

import grpc

from .._errors import log

open_links: weakref.WeakSet[object] = weakref.WeakSet()
_warned = threading.Lock()  # The first warning takes it for good, also for the children.


def _warn_of_fork() -> None:
    is_old = [int(part) for part in re.findall(r"\d+", grpc.__version__)] < [1, 80]
    if open_links and is_old and _warned.acquire(blocking=False):
        log.warning(
            "this process forks with an open client, and grpcio %s can then hang or crash; install grpcio 1.80 or "
            'newer, use the start method "spawn" of multiprocessing, or fork before you create a client',
            grpc.__version__,
        )


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_warn_of_fork)  # The fork itself might never return.
