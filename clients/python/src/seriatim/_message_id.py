"""The id of a stored message. docs/reference/message-ids.md has the rule."""

import hashlib
import re
from collections.abc import Mapping

Parts = tuple[str | int | bytes, ...]
Origin = tuple[str, str, int, int]
"""The topic, the group, the partition and the route epoch."""

_DUE = re.compile("[0-9]{1,15}")
_DIGITS = 32


def message_id_of(origin: Origin, sequence: int, offset: int, timestamp_ms: int, timer: Parts) -> str:
    topic, group, partition, route_epoch = origin
    if not group:
        return _hash(("p", topic, partition, offset, timestamp_ms))
    if timer:
        return _hash(("t", topic, group, sequence, *timer))
    return _hash(("g", topic, group, sequence, route_epoch, timestamp_ms))


def timer_parts(headers: Mapping[str, str], value: bytes) -> Parts:
    """Gives no parts unless a timer has sent the message."""
    if "seriatim-timer" in headers and (due := _DUE.fullmatch(headers.get("seriatim-timer-due", ""))):
        return int(due[0]), headers["seriatim-timer"], value
    return ()


def _hash(parts: Parts) -> str:
    digest = hashlib.sha256()
    for part in parts:
        data = part if isinstance(part, bytes) else str(part).encode(errors="surrogateescape")
        digest.update(b"%d:%b" % (len(data), data))
    return digest.hexdigest()[:_DIGITS]
