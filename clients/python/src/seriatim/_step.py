"""What the handler of a `Subscription` gets."""

import threading
from collections.abc import Mapping
from datetime import datetime
from typing import Any, Generic, NamedTuple, Protocol, TypeVar

from ._arguments import count_of, flag_of, instance_of, unreadable
from ._codecs import Codec, UnreadableValueError
from ._errors import Park, Reject, require
from ._message_id import timer_parts
from ._record import Record
from ._stored_state import StoredState
from ._task import Task
from ._time import Duration
from ._timers import CancelTimer, Timer, change_of
from ._wire import Value, check_group, message_of

V = TypeVar("V")
S = TypeVar("S")
R = TypeVar("R")
E = TypeVar("E")


class Codecs(NamedTuple):
    message: Codec[Any]
    state: Codec[Any]
    reply: Codec[Any]


class Target(Protocol[V]):
    """A `Topic` or an `AsyncTopic`."""

    name: str
    codec: Codec[V]


class Delivery(Generic[V]):
    """The next message of a group. With `messages_per_task`, it can have several, in order."""

    def __init__(self, task: Task, codecs: Codecs):
        self._task = task
        self._codecs = codecs
        self.group = task.group
        self.messages: list[Record[V]] = []
        epoch = task.route_epoch
        for one in task.messages:
            try:
                value = codecs.message.decode(one.value)
            except ValueError as error:
                # If the task has several messages, the node first sends them one by one.
                raise Reject(f"message {one.sequence} can't be decoded: {error}") from error
            place = (task.partition, one.offset, epoch, one.timestamp_ms)
            record = Record(value, task.group, one.sequence, one.key, one.headers, *place)
            if hasattr(one, "_origin"):
                record._topic = one._origin[0]
                record._timer_parts = timer_parts(one.headers, one.value) if one.headers else ()
            self.messages.append(record)

    @property
    def message(self) -> Record[V]:
        """The only message. Use `messages` if you have set `messages_per_task`."""
        require(len(self.messages) == 1, "this delivery has several messages, so use `messages`")
        return self.messages[0]

    @property
    def value(self) -> V:
        """The value of the only message."""
        return self.message.value

    @property
    def attempt(self) -> int:
        """1 for the first delivery, and higher after failures."""
        return self._task.attempt

    @property
    def token(self) -> tuple[int, ...]:
        """The fencing token. A newer lease of the group compares as higher."""
        return self._task.token

    @property
    def cancelled(self) -> threading.Event:
        """It is set when another worker might have the group. A long handler should check it.

        The worker also cancels an `async def` handler. It does both after `task_timeout` too, and
        after `Subscription.cancel`.
        """
        return self._task.cancelled

    @property
    def message_cancelled(self) -> bool:
        """True if `Subscription.cancel` is why `cancelled` is set."""
        return self._task.message_cancelled

    def mark_done(self, count: int = 1) -> None:
        """Counts the next messages as done, even if the handler raises later. Not for steps."""
        self._task.done_messages += count_of(count, "count")


class Step(Delivery[V], Generic[V, S, R]):
    """A delivery in a subscription with steps, with the types of message, state and reply.

    When the handler returns, the broker commits the state, the emits, the timers and the replies
    together with the acknowledgement. If the handler raises, none of them takes effect.
    """

    def __init__(self, task: Task, codecs: Codecs):
        try:
            self._state: S | None = codecs.state.decode(task.state) if task.state else None
        except ValueError as error:
            raise Park(f"the group's state can't be decoded: {error}") from error
        if task.state:
            task._stored = StoredState.of(codecs.state, task.state, self._state)
        super().__init__(task, codecs)

    @property
    def state(self) -> S | None:
        """The group's state, or None. To keep a change of it, call `set_state` afterwards."""
        return self._state

    def set_state(self, state: S | None) -> None:
        """Stores the state as it is now, up to 64 KiB. None removes it.

        The stored fields that the type does not declare remain, or the step fails.
        It also fails if a Pydantic model can't read the last state that the handler has set.
        """
        self._store(state, keeps_fields=True)

    def replace_state(self, state: S | None) -> None:
        """Stores exactly this state, and drops unknown fields. For migrations."""
        self._store(state, keeps_fields=False)

    def _store(self, state: S | None, *, keeps_fields: bool) -> None:
        effects = self._task.effects
        try:
            effects.state = b"" if state is None else self._codecs.state.encode(state)
        except UnreadableValueError as error:
            self._task._state_fault = f"the next step could not read this state: {error}"
        else:
            effects.clears_state = not effects.state
            self._task._state_fault = ""
        self._state = state
        if not keeps_fields or effects.clears_state:
            self._task._stored = None

    def emit(
        self,
        topic: Target[E],
        group: str,
        value: E,
        *,
        key: Value | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> None:
        """Sends a message, once, to one of the topics in the subscription's `emits_to`."""
        if not hasattr(topic, "codec"):
            raise unreadable("topic", "a Topic or an AsyncTopic", topic)
        check_group(group)
        message = message_of(group, topic.codec.encode(value), key, headers)
        self._task.effects.emits.add(topic=topic.name, message=message)

    def set_timer(
        self,
        name: str,
        value: V,
        *,
        after: Duration | None = None,
        at: datetime | None = None,
        key: Value | None = None,
        headers: Mapping[str, str] | None = None,
        shared: bool = False,
    ) -> None:
        """Sets or replaces a timer, which sends `value` to this group. Give `after` or `at`.

        `after` counts from the `timestamp` of the step's last message, however late the handler
        runs. With `shared`, other subscriptions with steps also get the message, and can cancel the
        timer.
        """
        timer = Timer(name, value, after=after, at=at, key=key, headers=headers)
        change = change_of(timer, self._codecs.message.encode)
        change.shared = flag_of(shared, "shared")
        self._task.effects.timers.append(change)

    def cancel_timer(self, name: str) -> None:
        """Removes a timer, if the group has one of this name."""
        self._task.effects.timers.append(change_of(CancelTimer(name)))

    def reply(self, value: R, *, to: Record[V] | None = None, refused: bool = False) -> None:
        """Answers the caller, with up to 64 KiB. With several messages, give `to`.

        With `refused`, the caller gets the error REFUSED, which carries the reply.
        """
        sequence = (self.message if to is None else instance_of(Record, to, "to")).sequence
        replies = self._task.effects.replies
        require(all(one.sequence != sequence for one in replies), "this message has a reply already")
        replies.add(sequence=sequence, value=self._codecs.reply.encode(value), refused=flag_of(refused, "refused"))
