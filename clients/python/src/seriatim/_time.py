"""Converts between Python's times and the milliseconds of the protocol."""

import math
import random
from datetime import UTC, datetime, timedelta

from ._arguments import unreadable
from ._errors import InvalidArgumentError, require

Duration = float | timedelta
"""A `timedelta`, or a number of seconds."""

FOREVER = timedelta(milliseconds=2**53 - 1)
"""The `retry_for` of a subscription that never gives up. Any longer time means the same."""

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MILLISECOND = timedelta(milliseconds=1)
# Programs that seed the module `random` must not all choose the same node and the same pauses.
chance = random.SystemRandom()


def seconds_of(duration: Duration, name: str = "timeout") -> float:
    if isinstance(duration, timedelta):
        return duration.total_seconds()
    if not isinstance(duration, int | float) or isinstance(duration, bool) or math.isnan(duration):
        raise unreadable(name, "a timedelta or a number of seconds", duration)
    return duration


def checked_seconds(duration: Duration, name: str, least: float = 0.001) -> float:
    """Refuses a duration above 0 that is too short to be meant."""
    seconds = seconds_of(duration, name)
    if 0 < seconds < least:
        raise InvalidArgumentError(
            "INVALID_ARGUMENT", f"`{name}` is {seconds:g} s, which is below {least:g} s; check its unit"
        )
    return seconds


def milliseconds_of(duration: timedelta) -> int:
    """Rounds up, because 0 often means "no limit"."""
    return -(-duration // _MILLISECOND)


def timestamp_ms_of(instant: datetime, name: str) -> int:
    is_aware = isinstance(instant, datetime) and instant.utcoffset() is not None
    require(is_aware, f"`{name}` must be a datetime with a time zone, such as datetime.now(UTC)")
    require(instant >= _EPOCH, f"`{name}` must not be before 1970")
    return (instant - _EPOCH) // _MILLISECOND


def datetime_of(timestamp_ms: int) -> datetime:
    return _EPOCH + timedelta(milliseconds=timestamp_ms)


def pause_seconds(failures: int) -> float:
    """The back-off: from 50 ms to 1 s, with jitter."""
    return min(0.05 * 2.0 ** min(failures, 5), 1) * chance.uniform(0.5, 1)
