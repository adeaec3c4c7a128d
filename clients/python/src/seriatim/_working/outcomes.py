"""Turns the end of a handler into a task's result."""

import contextlib
import math

from .._errors import Park, Postpone, Reject, require
from ..v1 import work_pb2 as api
from ..v1.message_pb2 import Effects

POSTPONE_SECONDS_MAX = 86_400
WRAPPERS_MAX = 100


def describe_failure(result: api.TaskResult, error: BaseException, can_park: bool) -> None:
    """Fills in the outcome and the reason."""
    signal = signal_in(error)
    result.outcome = api.TASK_OUTCOME_FAILED
    if isinstance(signal, Reject):
        result.outcome = api.TASK_OUTCOME_PARKED if isinstance(signal, Park) and can_park else api.TASK_OUTCOME_REJECTED
    with contextlib.suppress(Exception):  # The application's values must not lose the result.
        result.reason = repr(signal or error)[:1024].encode(errors="replace").decode()
    with contextlib.suppress(Exception):
        if isinstance(signal, Postpone):
            result.postpone_ms = max(1, round(min(signal.seconds, POSTPONE_SECONDS_MAX) * 1000))
            result.outcome = api.TASK_OUTCOME_POSTPONED
            result.keeps_failures = bool(signal.keep_failures)
            result.postpones_whole = bool(signal.whole)


def is_logged(attempt: int) -> bool:
    """True for the first five attempts, and then each power of two. So an hour gives ten lines."""
    return attempt <= 5 or attempt & (attempt - 1) == 0


def signal_in(error: BaseException | None, outer: tuple[int, ...] = ()) -> Reject | Postpone | None:
    """The outermost signal counts. A group is a signal only if all its members are.

    Among those, a rejection wins, or else the longest delay. It has each option that any has.
    """
    if error is None or isinstance(error, Reject | Postpone):
        return error
    if id(error) in outer or len(outer) >= WRAPPERS_MAX:
        return None
    outer = (*outer, id(error))
    if not isinstance(error, BaseExceptionGroup):
        return signal_in(error.__cause__, outer)
    signals = [signal for member in error.exceptions if (signal := signal_in(member, outer)) is not None]
    return _strongest(signals) if len(signals) == len(error.exceptions) else None


def _strongest(signals: list[Reject | Postpone]) -> Reject | Postpone:
    winner = max(signals, key=_strength)
    if isinstance(winner, Postpone):
        keep_failures = any(isinstance(one, Postpone) and one.keep_failures for one in signals)
        whole = any(isinstance(one, Postpone) and one.whole for one in signals)
        if (keep_failures, whole) != (winner.keep_failures, winner.whole):
            return Postpone(winner.seconds, winner.reason, keep_failures=keep_failures, whole=whole)
    return winner


def _strength(signal: Reject | Postpone) -> float:
    if isinstance(signal, Reject):
        return math.inf
    return signal.seconds if isinstance(signal.seconds, int | float) else 0


def result_with(task_id: int, effects: Effects, is_step: bool) -> api.TaskResult:
    """Refuses the effects that would end the stream. The node checks the rest."""
    result = api.TaskResult(task=task_id, outcome=api.TASK_OUTCOME_DONE)
    timers, replies = effects.timers, effects.replies
    fits = effects.ByteSize() <= 4 << 20 and len(effects.emits) + len(timers) <= 1024
    require(fits, "the effects exceed 2 MiB, or 1,024 emits and timers")
    result.effects.CopyFrom(effects)
    if timers:  # A loop over an empty field of protobuf is slow.
        require(all(max(one.after_ms, one.at_ms) < 2**53 for one in timers), "a timer's time is out of range")
    if replies:
        is_valid = len(replies) <= 1024 and all(reply.sequence < 2**53 for reply in replies)
        require(is_valid, "a step has at most one reply for each of its messages")
        if not is_step:  # Nobody waits for a reply.
            del result.effects.replies[:]
    return result
