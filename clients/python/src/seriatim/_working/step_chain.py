"""Carries the state from step to step, in a task with steps ahead."""

from .._stored_state import STATE_BYTES_MAX
from .._trace_headers import TIMER_BYTES_MAX
from ..v1 import work_pb2 as api
from ..v1.message_pb2 import Effects, TimerChange

# A task starts no further step after effects of this size.
CHAIN_BYTES_MAX = 1 << 20
# No node takes a larger reply.
REPLY_BYTES_MAX = 64 << 10


class StepChain:
    def __init__(self, source: api.Task):
        self.state = source.state
        self._timer_horizon_ms = source.timer_horizon_ms
        self._first_timestamp_ms = source.timestamps_ms[0]
        self._bytes = 0

    def follow(self, effects: Effects) -> bool:
        """Takes the state after a step. True if the next step may start."""
        if (state := effects.state) or effects.clears_state:
            self.state = state
        size = effects.ByteSize()
        self._bytes += size
        if (timers := effects.timers) and any(
            self._may_come_next(one) or one.message.ByteSize() > TIMER_BYTES_MAX for one in timers
        ):
            return False
        if size > REPLY_BYTES_MAX and any(len(one.value) > REPLY_BYTES_MAX for one in effects.replies):
            return False
        return self._bytes < CHAIN_BYTES_MAX and len(state) <= STATE_BYTES_MAX

    def _may_come_next(self, timer: TimerChange) -> bool:
        earliest_due_ms = timer.at_ms or self._first_timestamp_ms + timer.after_ms
        return not timer.cancel and earliest_due_ms <= self._timer_horizon_ms
