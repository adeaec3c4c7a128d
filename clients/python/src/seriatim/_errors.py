"""The errors of the package, and the signals that a handler raises."""

import math
from collections.abc import Iterable, Mapping, Set as AbstractSet
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any, Literal

from ._error_codes import RETRYABLE
from ._receipt import Receipt


@dataclass(eq=False)
class SeriatimError(Exception):
    """A call failed. Compare `code` with an `ErrorCode`, because the text can change."""

    code: str
    text: str
    unknown: bool = False
    """The call might have taken effect."""
    retry_after_seconds: float = 0
    """With LIMIT_EXCEEDED: how long to wait."""
    current_sequence: int = 0
    """With SEQUENCE_CONFLICT: the group's last sequence."""

    id: str | None = field(default=None, init=False, repr=False)
    """The id with which to repeat the failed send or call, also if the client has drawn it."""
    first_receipt: Receipt | None = field(default=None, init=False, repr=False)
    """With ID_REUSED: the last message of the first send with that id, for `wait_for_reply`.

    None if that send had only timers. Only the send's own error has it, and not that of a flush.
    """

    # A plain repeat of the call might store its message again.
    _may_store_twice = False
    # A later release can have retryable codes that this client does not know.
    _is_marked_retryable = False
    # The send's group is halted, and no pause ends a halt.
    _is_halted = False
    # The index of the run that has made a node refuse a whole request; -1: none.
    _refused_run = -1

    def __str__(self) -> str:
        return f"{self.code}: {self.text}"

    @property
    def outcome(self) -> Literal["not-applied", "unknown"]:
        """`not-applied` if the call has certainly changed nothing."""
        return "unknown" if self.unknown else "not-applied"

    @property
    def retryable(self) -> bool:
        """True if the same call may succeed after a pause, and can't store a message twice."""
        if self._is_halted and self.code == "EARLIER_FAILED":
            return False
        return (self._is_marked_retryable or self.code in RETRYABLE) and not self._may_store_twice


class CallError(SeriatimError):
    """The message of a call is stored, but the caller has no reply, or a refusal.

    Don't send the message again under another id. Repeat the call with the same id, or give
    `receipt` to `wait_for_reply`. CANCELLED means that `Subscription.cancel` has ended the message.
    """

    reason: str = ""
    """Why the group has failed, was postponed or is paused, if the client may explain the group.

    It can be the handler's error about another caller's message, so never show it to a visitor.
    """
    step_outcome: Literal["committed", "not-committed", "unknown"] = "unknown"
    """With NO_REPLY or CANCELLED: whether the step of the message has taken effect."""
    reply: Any = None
    """With REFUSED: the step's reply. None if it does not fit the type of the replies."""
    reply_bytes: bytes = b""
    """With REFUSED: the step's reply, as it is stored."""

    def __init__(self, code: str, text: str, receipt: Receipt):
        super().__init__(code, f"message {receipt.sequence} of group {receipt.group!r} was stored: {text}", True)
        self.receipt = receipt
        self._may_store_twice = True
        self.args = (code, text, receipt)


class SendsLostError(SeriatimError):
    """`flush` or `close` has found failed sends. The code and the text are those of the first."""

    def __init__(self, first: SeriatimError, counts: Mapping[str, int], unknown: bool):
        self.first = first
        self.counts = dict(counts)
        """The number of failed sends, by their codes."""
        self.lost = sum(counts.values())
        """The number of failed sends. With `unknown`, some of them might be stored."""
        super().__init__(first.code, f"{self.lost} of the sends failed; the first: {first.text}", unknown)
        self.args = (first, self.counts, unknown)

    @property
    def retryable(self) -> bool:
        """False, because another flush sends nothing again."""
        return False


class InvalidArgumentError(SeriatimError, ValueError):
    """The client has refused an argument, such as a group, an id or a value."""


class BadTypeError(InvalidArgumentError, TypeError):
    """An argument of a wrong type, or an unknown keyword."""


class Reject(Exception):
    """A handler raises or returns this if no attempt can help. The poison policy applies at once.

    Like `Postpone`, it also works as the cause in `raise ... from`, and in an `ExceptionGroup` that
    has no other errors.
    """


class Park(Reject):
    """The message is not to blame, but its group can't go on."""


@dataclass(eq=False, init=False)
class Postpone(Exception):
    """A handler raises or returns this to delay its group, by at most a day. No failure counts.

    The message keeps its earlier failures, unless you pass `keep_failures=False`. The messages of a
    step with several all wait. With `whole=False`, they come again at once, one by one.
    """

    seconds: float
    reason: str = ""
    keep_failures: bool = field(default=True, kw_only=True, repr=False)
    whole: bool = field(default=True, kw_only=True, repr=False)

    def __init__(self, seconds: float | timedelta, reason: str = "", *, keep_failures: bool = True, whole: bool = True):
        self.seconds = seconds.total_seconds() if isinstance(seconds, timedelta) else seconds
        self.reason = reason
        self.keep_failures = keep_failures
        self.whole = whole
        is_number = isinstance(self.seconds, int | float) and not isinstance(self.seconds, bool)
        require(is_number and not math.isnan(self.seconds), "a delay must be a timedelta or a number of seconds")
        require(self.seconds <= 86_400, "a postponement lasts at most a day")
        require(isinstance(reason, str), "`reason` must be a text")
        require(type(keep_failures) is type(whole) is bool, "`keep_failures` and `whole` must be True or False")


def require(condition: object, text: str, code: str = "INVALID_ARGUMENT") -> None:
    if not condition:
        raise (InvalidArgumentError if code.startswith("INVALID_") else SeriatimError)(code, text)


def unknown_option(given: Iterable[str], known: AbstractSet[str]) -> SeriatimError:
    return BadTypeError("INVALID_ARGUMENT", f"unknown option in {list(given)}; there are {sorted(known)}")


def marked(error: SeriatimError, *, retryable: bool) -> SeriatimError:
    """Notes that an error is retryable whatever its code is."""
    error._is_marked_retryable = retryable
    return error


def copy_of(error: SeriatimError, *, unknown: bool) -> SeriatimError:
    """Each caller needs an error of its own, because raising one changes its traceback."""
    copy = SeriatimError(error.code, error.text, unknown, error.retry_after_seconds, error.current_sequence)
    copy.__cause__ = error.__cause__
    copy.first_receipt = error.first_receipt
    copy._is_halted = error._is_halted
    return marked(copy, retryable=error.retryable)
