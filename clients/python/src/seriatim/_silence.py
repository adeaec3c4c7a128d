import math
import threading
import time
from collections.abc import Callable, Sequence

import grpc

# An answer is late after these times. A node sends a heartbeat every second.
CALL_LATE_SECONDS, HEARTBEAT_LATE_SECONDS = 0.4, 1.1
# A check counts looks and not time, so a pause of this process or a held GIL counts only once.
LOOK_SECONDS, LOOKS_MAX = 0.1, 30
PAUSE_LOOKS = 10  # A node may pause for this long.
# After a slow check, the endpoint's next one waits longer. That spares a slow link.
CHECK_INTERVAL_FACTOR, CHECK_INTERVAL_SECONDS_MAX = 10, 3
# No check follows a verdict for this long. So a wrong one can't stop a transfer repeatedly.
VERDICT_INTERVAL_SECONDS = 30
# grpcio polls a channel's state for 0.2 s more, and its thread raises if the channel is closed.
_UNSUBSCRIBE_SECONDS = 1


class SilenceCheck:
    """Tells a silent node from a slow answer.

    It opens a connection to the node and one to the next endpoint, and compares their handshakes.
    It makes no call, so no limit of an identity applies.
    """

    def __init__(self, endpoints: Sequence[str], dial: Callable[[str], grpc.Channel]):
        self._endpoints, self._dial = list(dict.fromkeys(endpoints)), dial
        self.is_possible = len(self._endpoints) > 1
        self._next_check = dict.fromkeys(endpoints, -math.inf)

    def is_silent(self, endpoint: str) -> bool:
        """Blocks during the check. Gives False at once if no check is due."""
        if (began := time.monotonic()) < self._next_check[endpoint]:
            return False
        other = self._endpoints[(self._endpoints.index(endpoint) + 1) % len(self._endpoints)]
        try:
            silent = self.compare(endpoint, other)
        except RuntimeError:  # Python 3.12 starts no thread at exit.
            silent = False
        if silent:
            self._next_check = dict.fromkeys(self._endpoints, time.monotonic() + VERDICT_INTERVAL_SECONDS)
        else:
            interval = min(CHECK_INTERVAL_FACTOR * (time.monotonic() - began), CHECK_INTERVAL_SECONDS_MAX)
            self._next_check[endpoint] = max(self._next_check[endpoint], time.monotonic() + interval)
        return silent

    def compare(self, suspect: str, other: str) -> bool:
        """True if the suspect has not answered in twice the other's time, plus a pause."""
        to_suspect, to_other = _Handshake(self._dial(suspect)), _Handshake(self._dial(other))
        try:
            other_looks = 0
            for looks in range(1, LOOKS_MAX + 1):
                time.sleep(LOOK_SECONDS)
                # A refusal is an answer: a node that stops in order still finishes its calls.
                if to_suspect.is_ready or to_suspect.has_failed:
                    return False
                if to_other.is_ready:
                    other_looks = other_looks or looks
                    if looks >= 2 * other_looks + PAUSE_LOOKS:
                        return True
            return False
        finally:
            to_suspect.close()
            to_other.close()


class _Handshake:
    def __init__(self, channel: grpc.Channel):
        self._channel, self.is_ready, self.has_failed = channel, False, False
        channel.subscribe(self._note, try_to_connect=True)

    def close(self) -> None:
        self._channel.unsubscribe(self._note)
        closing = threading.Timer(_UNSUBSCRIBE_SECONDS, self._channel.close)
        closing.daemon = True
        closing.start()

    def _note(self, state: grpc.ChannelConnectivity) -> None:
        self.is_ready |= state == grpc.ChannelConnectivity.READY
        self.has_failed |= state == grpc.ChannelConnectivity.TRANSIENT_FAILURE
