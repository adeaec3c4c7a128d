"""A run that carries several sends with ids, or several independent sends, as its parts.

The broker stores all parts or none. If some are repeats or have a refused id, it gives each of
these a verdict, and the run goes again without them. Decision 067 has the reasons.
"""

from .._errors import SeriatimError
from .send import Receipts, Send

PARTS_MAX = 1024
SHARED_RUN_BYTES_MAX = 256 << 10
ID_REFUSED = {"ID_REUSED", "TOO_MANY_IDS"}
_CONTENT_REFUSED = {"INVALID_MESSAGE", "INVALID_REQUEST", "MESSAGE_TOO_LARGE", "BATCH_TOO_LARGE"}

Verdicts = dict[Send, Receipts | SeriatimError]


class SharedRun:
    def __init__(self, parts: list[Send]):
        self.open_parts = parts  # Those of the next attempt.
        self.deferred: list[Send] = []  # They wait while the run tries one part at a time.
        self.verdicts: Verdicts = {}  # They wait here until the earlier parts have theirs.

    def shrink(self, verdicts: Verdicts) -> None:
        """Leaves out the parts with a verdict, and those that must not overtake a refused one."""
        self.verdicts |= verdicts
        parts, self.open_parts = self.open_parts, []
        for send in parts:
            if send not in verdicts:
                self.open_parts.append(send)
            elif isinstance(verdicts[send], SeriatimError) and not send.independent:
                self.deferred = []
                break
        if self.deferred and not self.open_parts:
            self.open_parts = [self.deferred.pop(0)]

    def try_one_part(self, error: SeriatimError) -> bool:
        """Takes the refusal of a run that might be stored. False if no part can pass alone.

        The run keeps its sequence. So a stored part proves that no earlier attempt was stored.
        """
        if error.code not in _CONTENT_REFUSED:
            return False
        first, *others = self.open_parts
        if others:
            self.open_parts, self.deferred = [first], others
        elif self.deferred and first.independent:
            self.shrink({first: error})
        else:
            return False
        return True


def shared_run_of(sends: list[Send], space: int, count: int) -> SharedRun | None:
    """Takes the first sends, if at least two can share a run of so many bytes and messages."""
    space = min(space, SHARED_RUN_BYTES_MAX)
    parts: list[Send] = []
    ids: set[str] = set()
    for send in sends[:PARTS_MAX]:
        space -= send.size
        count -= len(send.messages)
        may_share = send.expected is None and not send.timers and send.independent == sends[0].independent
        if not may_share or send.unshared or send.id in ids or space < 0 or count < 0:
            break
        parts.append(send)
        if send.id:
            ids.add(send.id)
    return SharedRun(parts) if len(parts) > 1 else None
