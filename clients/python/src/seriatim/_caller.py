"""A call: a send with an id through the producer, and then a wait for the reply."""

import asyncio
import contextlib
import threading
import time
import uuid
from collections.abc import Iterator, Mapping
from typing import Any, Literal, TypedDict

from ._client import Client
from ._codecs import encoded
from ._errors import CallError, SeriatimError, require, unknown_option
from ._producer import Producer
from ._receipt import Receipt
from ._replies import ReplyWaits, Wait
from ._sending.futures import LoopFuture, SendFuture, ThreadFuture
from ._sending.send import Options
from ._step import Codecs
from ._time import Duration, checked_seconds
from ._wire import Value, is_name
from ._working.job import is_in_step

# The node explains a timeout, and its answer needs a moment.
EXPLANATION_SECONDS = 0.25
# The caller withdraws its send. The producer fails it this much later, with those behind it.
WITHDRAWAL_SECONDS = 1
CALL_IN_STEP = (
    "a step can't make a call, because each attempt of the step would call again; "
    "use step.emit to send the message with the step"
)


class CallOptions(TypedDict, total=False):
    """The keywords of a call."""

    id: str | None
    """A repeat with the same id takes effect once, and gets the first reply."""
    timeout: Duration | None
    """For the send and the reply together. The default is the producer's `send_timeout`."""
    key: Value | None
    headers: Mapping[str, str] | None
    independent: bool
    """False: the call keeps its place among the group's pending sends, and fails behind one."""


class Caller:
    def __init__(self, client: Client, producer: Producer, topic: str, subscription: str, codecs: Codecs):
        self._client = client
        self._producer = producer
        self._topic = topic
        self._subscription = subscription
        self._codecs = codecs
        waits = ReplyWaits(client._link, topic, subscription)
        self._waits = client._reply_waits.setdefault((topic, subscription), waits)

    def call(self, group: str, value: object, options: CallOptions) -> Any:
        deadline, stored = self._deadline(options.get("timeout")), ThreadFuture()
        with self._span("call"), self._sending(group, value, options, stored, deadline):
            [receipt] = stored.result(deadline - time.monotonic())
            return self._reply(receipt, deadline)

    async def call_async(self, group: str, value: object, options: CallOptions) -> Any:
        deadline, stored = self._deadline(options.get("timeout")), LoopFuture(loop=asyncio.get_running_loop())
        with self._span("call"), self._sending(group, value, options, stored, deadline):
            async with asyncio.timeout(deadline - time.monotonic()):
                [receipt] = await stored
            return await self._reply_async(receipt, deadline)

    def wait(self, receipt: Receipt, timeout: Duration | None) -> Any:
        with self._span("reply"):
            return self._reply(receipt, self._deadline(timeout))

    async def wait_async(self, receipt: Receipt, limit: Duration | None) -> Any:
        with self._span("reply"):
            return await self._reply_async(receipt, self._deadline(limit))

    def _deadline(self, timeout: Duration | None) -> float:
        seconds = self._producer._pipeline.timeout if timeout is None else checked_seconds(timeout, "timeout")
        require(seconds > 0, "the timeout is over; nothing was sent", "DEADLINE")
        return time.monotonic() + min(seconds, threading.TIMEOUT_MAX / 2)

    def _span(self, name: Literal["call", "reply"]) -> contextlib.AbstractContextManager[object]:
        tracing = self._client._tracing
        return tracing.calling(name, self._topic, self._subscription) if tracing else contextlib.nullcontext()

    @contextlib.contextmanager
    def _sending(
        self, group: str, value: object, given: CallOptions, stored: SendFuture, deadline: float
    ) -> Iterator[None]:
        """Withdraws the send if the block ends before it, and puts the id on each error."""
        if not given.keys() <= CallOptions.__optional_keys__:
            raise unknown_option(given, CallOptions.__optional_keys__)
        require(not is_in_step(), CALL_IN_STEP)
        is_drawn = given.get("id") is None
        call_id = uuid.uuid4().hex if is_drawn else given["id"]
        options: Options = {
            "id": call_id,
            "key": given.get("key"),
            "headers": given.get("headers"),
            "independent": given.get("independent", True),
        }
        send = self._producer._make(
            self._topic, group, [encoded(self._codecs.message, value)], options, stored, is_call=True
        )
        send.subscription, send.halts, send.deadline = self._subscription, False, deadline + WITHDRAWAL_SECONDS
        try:
            self._producer._add_awaited(send)
            try:
                yield
            except TimeoutError:
                raise self._producer._pipeline.withdraw(send) from None
            except (asyncio.CancelledError, KeyboardInterrupt):
                self._producer._pipeline.withdraw(send)
                raise
        except SeriatimError as error:
            error.id = call_id
            error._may_store_twice = error.unknown and is_drawn
            raise

    def _reply(self, receipt: Receipt, deadline: float) -> Any:
        with self._waiting(receipt, deadline) as wait:
            data = wait.reply.result(deadline + EXPLANATION_SECONDS - time.monotonic())
        return self._decode(data, wait)

    async def _reply_async(self, receipt: Receipt, deadline: float) -> Any:
        with self._waiting(receipt, deadline) as wait:
            async with asyncio.timeout(deadline + EXPLANATION_SECONDS - time.monotonic()):
                data = await asyncio.wrap_future(wait.reply)
        return self._decode(data, wait)

    @contextlib.contextmanager
    def _waiting(self, receipt: Receipt, deadline: float) -> Iterator[Wait]:
        # A wrong receipt must not spoil the request that it would share with other waits.
        require(isinstance(receipt, Receipt) and is_name(receipt.group), "give a Receipt that has its group")
        numbers = (receipt.offset, receipt.sequence - 1, receipt.route_epoch)
        is_valid = all(type(one) is int and 0 <= one < 2**53 - 1 for one in (receipt.partition, *numbers))
        require(is_valid and receipt.partition < 2**32, f"{receipt} names no message")
        wait = Wait(receipt, deadline)
        self._waits.add([wait])
        try:
            yield wait
        except TimeoutError:
            raise wait.timed_out() from None
        except CallError as error:
            if error.code not in ("CANCELLED", "DEADLINE", "GROUP_BLOCKED", "NO_REPLY"):
                self._producer._pipeline.exchange.reply_checks.forget(self._topic, self._subscription)
            raise
        finally:
            wait.reply.cancel()

    def _decode(self, data: bytes, wait: Wait) -> Any:
        receipt = wait.receipt
        if wait.is_refusal:
            refusal = CallError("REFUSED", "its step has refused it, and `reply` says why", receipt)
            refusal.step_outcome, refusal.reply_bytes = "committed", data
            with contextlib.suppress(Exception):  # A refusal can have another type than a reply.
                refusal.reply = self._codecs.reply.decode(data)
            raise refusal
        try:
            return self._codecs.reply.decode(data)
        except Exception as error:
            raise CallError("INVALID_MESSAGE", f"its reply can't be decoded: {error}", receipt) from error
