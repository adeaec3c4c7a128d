"""Adds a trace's headers only where they fit, because tracing must not make valid work fail."""

from collections.abc import Callable, Mapping

from ._wire import HEADERS_MAX, headers_of, message_of
from .v1.message_pb2 import Effects, Message

EMIT_BYTES_MAX = 1 << 20
STEP_BYTES_MAX = 2 << 20
TIMER_BYTES_MAX = 2 << 10
GROUP_TIMER_BYTES_MAX = 128 << 10
# The node adds two headers to a step's timer, and a node of 0.2.0 keeps one more place free.
TIMER_HEADERS_MAX = HEADERS_MAX - 3


def parent_only(headers: Mapping[str, str]) -> dict[str, str]:
    """The least that continues a trace."""
    return {name: text for name, text in headers.items() if name == "traceparent"}


def add_to_effects(
    effects: Effects, added: Mapping[str, str], has_trace: Callable[[Mapping[str, str]], object]
) -> None:
    """Adds the headers to the emits and timers that have no trace of their own."""

    def add(message: Message, free_bytes: int, headers_max: int) -> int:
        if has_trace(own := headers_of(message)):
            return 0
        for headers in (added, parent_only(added)):
            new = {name: text for name, text in headers.items() if name not in own}
            if len(message.headers) + len(new) <= headers_max:
                more = message_of("", b"", None, new)
                if more.ByteSize() <= free_bytes:
                    message.headers.extend(more.headers)
                    return more.ByteSize()
        return 0

    timers = [timer for timer in effects.timers if not timer.cancel]
    in_step = STEP_BYTES_MAX - effects.ByteSize()
    for emit in effects.emits:
        in_step -= add(emit.message, min(in_step, EMIT_BYTES_MAX - emit.message.ByteSize()), HEADERS_MAX - 2)
    in_group = min(in_step, GROUP_TIMER_BYTES_MAX - sum(timer.ByteSize() for timer in timers))
    for timer in timers:
        in_timer = TIMER_BYTES_MAX - timer.message.ByteSize()
        in_group -= add(timer.message, min(in_group, in_timer), TIMER_HEADERS_MAX)
