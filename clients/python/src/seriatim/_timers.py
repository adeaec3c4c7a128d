"""Changes of a group's timers."""

from collections.abc import Callable, Mapping
from dataclasses import KW_ONLY, dataclass
from datetime import datetime, timedelta
from typing import Any, Generic, TypeVar

from ._arguments import unreadable
from ._errors import require
from ._time import Duration, checked_seconds, datetime_of, milliseconds_of, timestamp_ms_of
from ._wire import Value, bytes_of, message_of
from .v1.message_pb2 import TimerChange

V_co = TypeVar("V_co", covariant=True)


@dataclass(frozen=True)
class Timer(Generic[V_co]):
    """Sets or replaces a timer. When it is due, the broker appends `value` to the group, once.

    Give either `after` or `at`. A time in the past fires at once.
    """

    name: str
    value: V_co
    _: KW_ONLY
    after: Duration | None = None
    at: datetime | None = None
    key: Value | None = None
    headers: Mapping[str, str] | None = None


@dataclass(frozen=True)
class CancelTimer:
    """Removes a timer, if the group has one of this name."""

    name: str


@dataclass(frozen=True)
class FiredTimer:
    """The timer that has sent a message."""

    name: str
    due: datetime


def change_of(timer: Timer[Any] | CancelTimer, encode: Callable[[Any], bytes] = bytes_of) -> TimerChange:
    if not isinstance(timer, Timer | CancelTimer):
        raise unreadable("timer", "a Timer or a CancelTimer", timer)
    is_name = isinstance(timer.name, str) and 0 < len(timer.name.encode(errors="replace")) <= 128
    require(is_name, "a timer's name must be 1 to 128 bytes of UTF-8", "INVALID_TIMER")
    if isinstance(timer, CancelTimer):
        return TimerChange(name=timer.name, cancel=True)
    require((timer.after is None) != (timer.at is None), "a timer needs either `after` or `at`", "INVALID_TIMER")
    change = TimerChange(name=timer.name, message=message_of("", encode(timer.value), timer.key, timer.headers))
    if timer.at is not None:
        change.at_ms = timestamp_ms_of(timer.at, "at")
    if timer.after is not None:
        change.after_ms = max(0, milliseconds_of(timedelta(seconds=checked_seconds(timer.after, "after"))))
    return change


def fired_timer_of(headers: Mapping[str, str]) -> FiredTimer | None:
    try:
        return FiredTimer(headers["seriatim-timer"], datetime_of(int(headers["seriatim-timer-due"])))
    except (KeyError, ValueError, OverflowError):  # A producer can send any headers.
        return None
