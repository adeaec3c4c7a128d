"""The id of a stored message. docs/reference/message-ids.md has the rule."""

import hashlib
import re
from collections.abc import Mapping
from typing import TYPE_CHECKING

Parts = tuple[str | int | bytes, ...]
Origin = tuple[str, str, int, int]
"""The topic, the group, the partition and the route epoch."""

_DUE = re.compile("[0-9]{1,15}")
_MARK = re.compile("([0-9]+:[0-9]+):([0-9a-f]*)")
_DIGITS = 32


class LazyId:
    """Gives a dataclass its id without a field or a property, which would upset its subclasses."""

    message_id: str
    """32 hexadecimal digits that identify the message, also among topics.

    They are the same at each delivery, after a rewind and after a restore. Use them to recognize a
    repeat. Only what the client delivers has them, not a result of `dataclasses.replace`.
    """

    if not TYPE_CHECKING:
        __slots__ = ()  # mypy overlooks the slots that a dataclass inherits.

        def __getattr__(self, name):
            if name != "message_id":
                return object.__getattribute__(self, name)
            try:
                return self._computed_id()
            except AttributeError:
                raise AttributeError("only a message that the client has delivered has a message_id") from None


def message_id_of(origin: Origin, sequence: int, offset: int, timestamp_ms: int, timer: Parts) -> str:
    topic, group, partition, route_epoch = origin
    if not group:
        return _hash(("p", topic, partition, offset, timestamp_ms))
    if timer and (mark := _mark(route_epoch, sequence, timer)):
        return _hash(("t", topic, group, sequence, mark))
    return _hash(("g", topic, group, sequence, route_epoch, timestamp_ms))


def timer_parts(headers: Mapping[str, str], value: bytes) -> Parts:
    """Gives the header with the mark, and then the parts of a timer. Most messages have neither."""
    given = headers.get("seriatim-id-mark", "")
    if "seriatim-timer" in headers and (due := _DUE.fullmatch(headers.get("seriatim-timer-due", ""))):
        return given, int(due[0]), headers["seriatim-timer"], value
    return (given,) if given else ()


def _mark(route_epoch: int, sequence: int, parts: Parts) -> str:
    given = _MARK.fullmatch(str(parts[0]))
    if given and given[1] == f"{route_epoch}:{sequence}":
        return given[2]
    return _hash((route_epoch, *parts[1:])) if parts[1:] else ""


def _hash(parts: Parts) -> str:
    digest = hashlib.sha256()
    for part in parts:
        data = part if isinstance(part, bytes) else str(part).encode(errors="surrogateescape")
        digest.update(b"%d:%b" % (len(data), data))
    return digest.hexdigest()[:_DIGITS]
