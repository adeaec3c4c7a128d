"""Finds out whether a subscription can answer calls, so that no message is stored in vain."""

import time

import grpc

from .._connection import Connection
from .._errors import SeriatimError, copy_of
from .._transport.link import Link
from .._transport.status import error_of, is_refusal
from ..v1.subscription_pb2 import AwaitRepliesRequest

# After this time, a call checks its subscription again. Somebody may have deleted it.
VALID_SECONDS = 600
# Subscriptions come and go while a producer lives.
REMEMBERED_MAX = 10_000


class ReplyChecks:
    def __init__(self, link: Link):
        self._link = link
        self._valid_until: dict[tuple[str, str], float] = {}

    def problem(self, node: Connection, topic: str, subscription: str, timeout: float) -> SeriatimError | None:
        """Makes a wait without receipts, for which the node checks the right and the steps."""
        if time.monotonic() < self._valid_until.get((topic, subscription), 0):
            return None
        request = AwaitRepliesRequest(topic=topic, name=subscription)
        method = node.method("Subscriptions", "AwaitReplies")
        try:
            self._link.ask(node, lambda *arguments: list(method(*arguments)), request, timeout)
        except grpc.RpcError as cause:
            if not is_refusal(cause):
                raise
            error = copy_of(error_of(cause, node.endpoint), unknown=False)
            self._link.leave(node, error)
            return error
        if len(self._valid_until) >= REMEMBERED_MAX:
            self._valid_until.clear()
        self._valid_until[topic, subscription] = time.monotonic() + VALID_SECONDS
        return None

    def forget(self, topic: str, subscription: str) -> None:
        """Makes the next call check again."""
        self._valid_until.pop((topic, subscription), None)
