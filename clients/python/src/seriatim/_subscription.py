"""A subscription with the types of its messages, states and replies."""

import itertools
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Executor
from typing import Any, Generic, TypedDict, TypeVar, Unpack

from ._arguments import OMITTED, count_of, name_of, refuse_unbuilt
from ._awaiting import CALL_SECONDS
from ._batch import Batch, batch_handler
from ._caller import Caller, CallOptions
from ._client import Client
from ._codecs import encoded
from ._declaration import Declaration, declaration_of
from ._errors import InvalidArgumentError, SeriatimError, require, unknown_option
from ._log import log
from ._producer import Producer
from ._receipt import Receipt
from ._step import Codecs, Step
from ._stored_state import StoredState, may_have_fields
from ._task import Task
from ._time import Duration
from ._wire import message_of
from ._worker import Worker, is_coroutine_function
from ._working.session import STEPS_IN_BATCH
from .admin import (
    CancelMessagesResponse,
    CreateSubscriptionRequest,
    DescribeSubscriptionResponse,
    ExplainGroupResponse,
    GroupResolution,
    Message,
    ResolveGroupResponse,
    StateChoice,
    SubscriptionInfo,
    SubscriptionSettings,
    SubscriptionStart,
    WaitingGroup,
    WaitKind,
)
from .admin._conversion import changed_fields, from_wire, present
from .v1 import subscription_pb2

V = TypeVar("V")
S = TypeVar("S")
R = TypeVar("R")
PAGE_GROUPS = 1000
BATCH_MESSAGES_MAX = 10_000
_ALL: Any = OMITTED  # Not None, because a lost value must never cancel all messages.
_SETTINGS = subscription_pb2.CreateSubscriptionRequest.DESCRIPTOR


class WorkerOptions(TypedDict, total=False):
    """The keywords of `worker`. `Worker` describes them."""

    concurrency: int
    messages_per_task: int
    task_timeout: Duration | None
    stop_timeout: Duration
    executor: Executor | None


class BatchOptions(TypedDict, total=False):
    """The keywords of `run_batch` and `batch_worker`. `Worker` describes all but the first two."""

    batch: int
    """The most messages in a batch, 1 to 10,000. Default: 1,000."""
    concurrency: int
    """The most batches at a time. Default: 1."""
    task_timeout: Duration | None
    stop_timeout: Duration
    executor: Executor | None


class Audit(TypedDict, total=False):
    """Who asks, and why. The broker stores both with the action."""

    who: str
    why: str


class Subscription(Generic[V, S, R]):
    """Consumes, calls and manages one subscription. `Topic.subscription` makes it."""

    def __init__(self, client: Client, producer: Producer, topic: str, name: str, codecs: Codecs, has_steps: bool):
        self.topic = topic
        self.name = name
        self._client = client
        self._admin = client.admin
        self._codecs = codecs
        self._has_steps = has_steps
        self._caller = Caller(client, producer, topic, name, codecs)

    def __repr__(self) -> str:
        return f"Subscription({self.topic!r}, {self.name!r})"

    def create(self, **settings: Unpack[SubscriptionSettings]) -> Declaration:
        """Creates the subscription unless it exists. With a state or a reply type, it has steps.

        One that exists only gets the topics of `emits_to` that it lacks. Raises SUBSCRIPTION_EXISTS
        if it has another start or other `steps`, or a setting that puts data or results at risk.
        The result has all other differences.
        """
        return self._declare(settings, ensure=False)

    def ensure(self, **settings: Unpack[SubscriptionSettings]) -> Declaration:
        """Creates the subscription, or changes those settings for which yours are safer."""
        return self._declare(settings, ensure=True)

    def describe(self, *, top_groups: int = 0) -> DescribeSubscriptionResponse:
        """Gives the settings, the lag of each partition, and the groups that lag most."""
        return self._admin.describe_subscription(self.topic, self.name, top_groups=top_groups)

    def alter(self, **settings: Unpack[SubscriptionSettings]) -> SubscriptionInfo:
        """Changes the given settings. The start and `steps` can't be changed."""
        changed = list(changed_fields(_SETTINGS, settings))
        values = CreateSubscriptionRequest(topic=self.topic, name=self.name, **settings)
        return present(self._admin.alter_subscription(subscription=values, changed=changed).subscription)

    def delete(self) -> None:
        """Deletes the subscription with its progress and its states."""
        self._admin.delete_subscription(self.topic, self.name)

    def worker(self, handler: Callable[[Step[V, S, R]], object], **options: Unpack[WorkerOptions]) -> Worker:
        """Makes a worker, which you then run. Without steps, the handler can take a `Delivery`.

        The worker rejects a message that it can't decode, and parks a group whose state it can't
        decode. If the subscription has steps, and you have given neither `state` nor `reply`, the
        worker ends with INVALID_SUBSCRIPTION. If you need neither, give `state=bytes`.
        """
        if not callable(handler):
            raise InvalidArgumentError("INVALID_ARGUMENT", f"`handler` must be a function, not {handler!r}")
        refuse_unbuilt(options)
        codecs = self._codecs

        def handle(task: Task) -> Any:
            return handler(Step(task, codecs))

        async def handle_async(task: Task) -> object:
            return await handle(task)

        wrapper = handle_async if is_coroutine_function(handler) else handle
        worker = Worker(self._client, self.topic, self.name, wrapper, **options)
        worker._session.refuses_steps = not self._has_steps
        return worker

    def run_batch(
        self, handler: Callable[[Batch[V]], object], *, signals: bool = True, **options: Unpack[BatchOptions]
    ) -> None:
        """Calls the handler with lists of messages of any groups, and ends as `Worker.run` does.

        It takes what has arrived, and never waits to fill a batch. After an exception, or a message
        that can't be decoded, the handler gets each half. Only a message that fails alone counts a
        failure. So the handler must be atomic or idempotent.
        """
        self.batch_worker(handler, **options).run(signals=signals)

    def batch_worker(self, handler: Callable[[Batch[V]], object], **options: Unpack[BatchOptions]) -> Worker:
        """Makes the worker of `run_batch`, for its status, for `with`, or for a test."""
        require(callable(handler), f"`handler` must be a function, not {handler!r}")
        require(not self._has_steps, STEPS_IN_BATCH)
        require("messages_per_task" not in options, "give `batch`, and not `messages_per_task`")
        refuse_unbuilt(options)
        rest: dict[str, Any] = {"concurrency": 1, **options}
        size = count_of(rest.pop("batch", 1000), "batch", 1, BATCH_MESSAGES_MAX)
        wrapper = batch_handler(handler, self.topic, self._codecs.message)
        worker = Worker(self._client, self.topic, self.name, wrapper, **rest)
        worker._batch, worker._session.refuses_steps = size, True
        return worker

    def call(self, group: str, value: V, **options: Unpack[CallOptions]) -> R:
        """Sends a message, and returns the reply of its step.

        A call fails alone, and has no order with other pending sends. Inside a step, it raises
        INVALID_ARGUMENT: use `Step.emit` there.

        Raises:
            CallError: The message is stored, but there is no reply, or the step has refused it.
            SeriatimError: The send has failed. If its outcome is unknown, repeat it with its id.
        """
        reply: R = self._caller.call(group, value, options)
        return reply

    def wait_for_reply(self, receipt: Receipt, *, timeout: Duration | None = None) -> R:
        """Waits for the reply to a stored message, and sends nothing. Raises CallError."""
        reply: R = self._caller.wait(receipt, timeout)
        return reply

    def state(self, group: str) -> S | None:
        """Gives the committed state of a group, or None."""
        data = self._admin.get_state(self.topic, self.name, group).state
        return self._decode_state(group, data) if data else None

    def states(self, *, prefix: str = "") -> Iterator[tuple[str, S]]:
        """Gives each group that has a state, with that state. The list is no snapshot.

        If groups of the topic move meanwhile, it raises READ_RESET. Then begin again.
        """
        for group, data, code in itertools.chain.from_iterable(self._state_pages(prefix)):
            yield group, self._decode_state(group, data, code)

    def set_state(self, group: str, state: S | None, *, head_sequence: int = 0, **audit: Unpack[Audit]) -> None:
        """Corrects or removes a state. With `head_sequence`, it overwrites no later step.

        The stored fields that the type does not declare remain, unless it can't read the stored
        state. `Client.admin.set_state` stores exactly its bytes.
        """
        data = b"" if state is None else encoded(self._codecs.state, state)
        if may_have_fields(data) and (stored := self._stored_state(group)) and (merge := stored.merge_with(data)):
            data = b""
            while not data:
                data = merge.take(self._client._merges.submit(merge.request).result())
        self._admin.set_state(self.topic, self.name, group, state=data, head_sequence=head_sequence, **audit)

    def waiting_groups(
        self, *, kind: WaitKind = WaitKind.UNSPECIFIED, prefix: str = "", with_retrying: bool = True
    ) -> Iterator[WaitingGroup]:
        """Lists the groups that are parked, paused, postponed, blocked or retrying, by name."""
        return itertools.chain.from_iterable(self._waiting_pages(kind, prefix, with_retrying))

    def explain(self, group: str) -> ExplainGroupResponse:
        """Says where a group stands, why it waits, and what happens next."""
        return self._admin.explain_group(self.topic, self.name, group)

    def resolve(
        self,
        group: str,
        resolution: GroupResolution,
        *,
        head_sequence: int = 0,
        any_waiting: bool = False,
        with_retrying: bool = True,
        **audit: Unpack[Audit],
    ) -> ResolveGroupResponse:
        """Lets a parked or retrying group go on: with RETRY, SKIP or DISCARD.

        Args:
            head_sequence: The message that you have looked at. Another head gives HEAD_CHANGED.
                In a retrying group, all resolutions but RETRY need it.
            any_waiting: The group may also be paused, postponed or blocked.
            with_retrying: False refuses a retrying group.
        """
        return self._admin.resolve_group(
            self.topic,
            self.name,
            group,
            resolution=resolution,
            head_sequence=head_sequence,
            any_waiting=any_waiting,
            with_retrying=with_retrying,
            **audit,
        )

    def replace(
        self,
        group: str,
        value: V,
        *,
        headers: Mapping[str, str] | None = None,
        head_sequence: int = 0,
        with_retrying: bool = True,
        **audit: Unpack[Audit],
    ) -> ResolveGroupResponse:
        """Lets a group go on with `value` in place of its failed message. See `resolve`."""
        message = message_of("", encoded(self._codecs.message, value), None, headers)
        return self._admin.resolve_group(
            self.topic,
            self.name,
            group,
            resolution=GroupResolution.REPLACE,
            replacement=from_wire(Message, message),
            head_sequence=head_sequence,
            with_retrying=with_retrying,
            **audit,
        )

    def rewind(
        self, group: str, sequence: int, *, state: StateChoice = StateChoice.UNSPECIFIED, **audit: Unpack[Audit]
    ) -> int:
        """Delivers a group again from `sequence` on, and says how many messages come again.

        With steps, `state` must be KEEP or CLEAR.
        """
        found = self._admin.rewind_group(self.topic, self.name, group, sequence=sequence, state=state, **audit)
        return found.repeated_messages

    def cancel(self, group: str, *, up_to: int = _ALL, route_epoch: int = 0, **audit: Unpack[Audit]) -> int:
        """Cancels messages of a group for this subscription, and says how many it has settled.

        They never start again, store no step, and count no failure. A handler that has one is
        cancelled, and a waiting call raises CallError with CANCELLED. The group's next message can
        start before that handler has returned.

        Args:
            up_to: The sequence of the last message to cancel. Without it, the call cancels all that
                the group has now, and the client does not repeat it after an unknown outcome.
            route_epoch: That of the same receipt. A group that has expired begins again at
                sequence 1, and this keeps the call from cancelling its new messages.
        """
        if not audit.keys() <= Audit.__optional_keys__:
            raise unknown_option(audit, Audit.__optional_keys__)
        has_limit = up_to is not _ALL
        require(has_limit or not route_epoch, "`route_epoch` needs `up_to`")
        which = {"up_to": count_of(up_to, "up_to", 1)} if has_limit else {"all": True}
        place = {"topic": self.topic, "name": self.name, "group": name_of(group, "group", "INVALID_GROUP")}
        fields = {**place, **which, "route_epoch": route_epoch, **audit}
        return self._admin._invoker.call(
            "Subscriptions", "CancelMessages", fields, CancelMessagesResponse, CALL_SECONDS, repeatable=has_limit
        ).cancelled

    def pause(self, group: str = OMITTED, **audit: Unpack[Audit]) -> None:
        """Stops the delivery of a group, or without `group` of the whole subscription."""
        self._admin.pause_subscription(self.topic, self.name, group, **audit)

    def resume(self, group: str = OMITTED, **audit: Unpack[Audit]) -> None:
        """Ends the pause of a group, or without `group` of the whole subscription."""
        self._admin.resume_subscription(self.topic, self.name, group, **audit)

    def _declare(self, settings: SubscriptionSettings, *, ensure: bool) -> Declaration:
        if self._has_steps:
            require(settings.setdefault("steps", True), "a subscription with a state or a reply type has steps")
        if settings.get("start_time") is not None:
            require("start_offset" not in settings, "give either `start_time` or `start_offset`")
            settings.setdefault("start", SubscriptionStart.TIME)
        elif "start_offset" in settings:
            is_at_offset = settings.setdefault("start", SubscriptionStart.OFFSET) == SubscriptionStart.OFFSET
            require(is_at_offset, "`start_offset` needs the start OFFSET")
        named = list(changed_fields(_SETTINGS, settings))
        values = CreateSubscriptionRequest(topic=self.topic, name=self.name, **settings)
        response = self._admin.declare_subscription(subscription=values, named=named, ensure=ensure)
        declaration = declaration_of(response.report, _SETTINGS)
        if removed := declaration.removed_messages:
            text = "subscription %s of topic %s misses up to %d messages that retention has removed"
            log.warning(text, self.name, self.topic, removed)
        return declaration

    def _stored_state(self, group: str) -> StoredState | None:
        """None also for a state that can't be read, because a correction repairs that."""
        try:
            data = self._admin.get_state(self.topic, self.name, group).state
        except SeriatimError as error:
            if error.code != "RECORDS_DAMAGED":
                raise
            return None
        try:
            return StoredState.of(self._codecs.state, data, self._codecs.state.decode(data)) if data else None
        except OSError:  # A codec that asks a server has not judged the bytes.
            raise
        except Exception:
            return None

    def _decode_state(self, group: str, data: bytes, code: str = "") -> S:
        if code:
            raise SeriatimError(code, f"no replica can read the state of group {group!r}")
        try:
            state: S = self._codecs.state.decode(data)
        except ValueError as error:
            raise SeriatimError("INVALID_MESSAGE", f"the state of {group!r} can't be decoded: {error}") from error
        return state

    def _state_pages(self, prefix: str) -> Iterator[list[tuple[str, bytes, str]]]:
        cursor = ""
        while True:
            page = self._admin.list_states(self.topic, self.name, prefix=prefix, cursor=cursor)
            yield [(one.group, one.state, one.code) for one in page.states]
            if not (cursor := page.next_cursor):
                return

    def _waiting_pages(self, kind: WaitKind, prefix: str, with_retrying: bool) -> Iterator[list[WaitingGroup]]:
        after = ""
        while True:
            page = self._admin.list_waiting_groups(
                self.topic,
                self.name,
                kind=kind,
                prefix=prefix,
                after=after,
                limit=PAGE_GROUPS,
                with_retrying=with_retrying,
            )
            yield list(page.groups)
            if sum(one.group != "" for one in page.groups) < PAGE_GROUPS:
                return
            after = page.groups[-1].group
