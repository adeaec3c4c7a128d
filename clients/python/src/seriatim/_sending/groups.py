"""The producer's state: which sends wait, which go next, and what a result means for them."""

import heapq
import math
import re
import time
from collections import OrderedDict, deque

from .._errors import SeriatimError, copy_of, require
from .._time import pause_seconds
from .._transport.outage import Outage
from ..v1.broker_pb2 import GetCapabilitiesResponse
from .group import Group, Identity, PartsAnswered, Refused, Result, Stored
from .losses import CONDITION_FAILED, FailureLog
from .send import REQUEST_FRAME_BYTES, Receipts, Send
from .shared_run import ID_REFUSED, Verdicts

# With this many groups, the producer forgets the idle ones. It also limits the halted groups.
GROUPS_MAX = 100_000
REQUEST_BYTES_TARGET = 1 << 20
REQUEST_GROUPS_MAX = 2048
# A node refuses a whole request with these codes, although one message might be the cause.
# Among many reused ids, it names none, and only a smaller request gets a first receipt.
_ABOUT_ONE_MESSAGE = re.compile("INVALID_(MESSAGE|GROUP|REQUEST|TIMER)|.*_TOO_LARGE|ID_REUSED")
# The broker's record of this producer in the group is missing or different.
_IDENTITY_LOST = {"WRITER_UNKNOWN", "SEQUENCE_GAP"}


class Groups:
    """It does no I/O, and the pipeline's lock guards it."""

    def __init__(self, buffer_bytes_max: int, is_named: bool, has_supplier: bool, outage: Outage):
        self.pending: OrderedDict[Send, Group] = OrderedDict()  # In the order of their deadlines.
        self.results: list[tuple[Send, Receipts | SeriatimError]] = []
        self.halted: dict[tuple[str, str], SeriatimError] = {}
        self.delayed: list[tuple[float, int, Group]] = []
        self.identity: Identity | None = None  # For groups that have none. Not used with a name.
        self.free_bytes = buffer_bytes_max  # Negative while sends wait for space.
        self._is_named = is_named
        self._has_supplier = has_supplier
        self._outage = outage
        self._fence: SeriatimError | None = None
        self._groups: dict[tuple[str, str], Group] = {}
        self._groups_max = GROUPS_MAX
        self._ready: deque[Group] = deque()
        self._log = FailureLog()

    def obstacle(self, send: Send) -> SeriatimError | None:
        """Gives the error for a new send, if its group takes none."""
        if self._fence:
            return copy_of(self._fence, unknown=False)
        if send.independent:
            return None
        group = self._groups.get(send.key)
        cause = self.halted.get(send.key) if self.halted else None
        is_halted = cause is not None
        if group and group.failed and not cause:
            cause = group.unreported()
        if group and send.owner and (missed := group.missed):
            group.missed = None
            cause = cause or (None if missed.is_known() else missed.error)
        if cause is None:
            return None
        if not send.subscription:
            self.halt_if_named(send.key, cause)
        remedy = "`positions` and go on from its count" if self._is_named else "`resume_group`"
        text = f"group {send.key[1]!r} is halted until you call {remedy}: {cause}" if is_halted else str(cause)
        error = SeriatimError("EARLIER_FAILED", text)
        error._is_halted = send.key in self.halted
        return error

    def halt_if_named(self, key: tuple[str, str], error: SeriatimError) -> None:
        """A named producer's count must stay its place in the input."""
        if self._is_named and (len(self.halted) < GROUPS_MAX or key in self._groups):
            self.halted.setdefault(key, error)

    def is_busy(self, key: tuple[str, str]) -> bool:
        """True while the group has a send, even one that has failed and is still retried."""
        return key in self._groups and bool(self._groups[key].sends)

    def resume(self, key: tuple[str, str]) -> None:
        self.halted.pop(key, None)
        if group := self._groups.get(key):
            group.missed = None

    def withdraw(self, call: Send) -> None:
        """Fails a call whose caller has left. The sends that must follow it share its fate."""
        if (group := self.pending.get(call)) is None:
            return
        unknown = group.may_be_stored(call)
        self._report_failure(call, SeriatimError("DEADLINE", self._last_problem(group), unknown))
        at = group.sends.index(call)
        waits_for_attempt = unknown or (at < group.run and group.sent_at)  # `settle` removes it.
        if not call.independent:
            for send in group.sends[at + 1 :]:
                send.is_behind_call = True
            if not (unknown or (waits_for_attempt and group.shared)):
                self._fail_behind(group, at + 1)
        if not waits_for_attempt:
            self._remove(group, at, at + 1)

    def release(self, runs: list[Group]) -> tuple[list[Group], list[Group]]:
        """Gives the runs that may leave, and those that have failed before their first request."""
        for group in runs:
            group.has_left = not self._retries_in_vain(group)
        return [group for group in runs if group.has_left], [group for group in runs if not group.has_left]

    def add(self, send: Send) -> None:
        group = self._groups.get(send.key) or self._new_group(send.key)
        # In this order, an exception from a signal handler leaves no send that is never sent.
        if not group.scheduled:
            group.scheduled = True
            self._ready.append(group)
        self.free_bytes -= send.memory
        self.pending[send] = group
        group.sends.append(send)

    def take(self, limits: GetCapabilitiesResponse) -> list[Group]:
        """Forms the runs of one request. They have the same topic and identity."""
        now = time.monotonic()
        while self.delayed and self.delayed[0][0] <= now:
            self._ready.append(heapq.heappop(self.delayed)[2])
        batch: list[Group] = []
        others: list[Group] = []
        space = limits.request_bytes_max - REQUEST_FRAME_BYTES
        count = limits.request_messages_max
        while self._ready and space > 0 and len(batch) + len(others) < REQUEST_GROUPS_MAX:
            group = self._ready.popleft()
            if not group.sends:
                group.scheduled = False
                continue
            group.identity = group.identity or self.identity
            alone = group.sends[0].alone
            if batch and (alone or group.key[0] != batch[0].key[0] or group.identity != batch[0].identity):
                others.append(group)
                continue
            if not batch:
                # A slow link or a proxy might cause failures, so retries shrink.
                space = 0 if alone else min(space, REQUEST_BYTES_TARGET) >> min(group.failures, 6)
            size, length = group.form_run(space, count)
            if batch and (size > space or length > count):
                others.append(group)
                continue
            space -= size
            count -= length
            group.sent_at = now
            batch.append(group)
        self._ready.extendleft(reversed(others))
        return batch

    def settle(self, batch: list[Group], results: list[Result]) -> None:
        """Applies the results of one attempt, and schedules the groups again."""
        retry_at = time.monotonic() + pause_seconds(batch[0].failures)
        for group, result in zip(batch, results, strict=True):
            sent_at, group.sent_at, group.has_left = group.sent_at, None, False
            if isinstance(result, Stored):
                self._stored(group, result)
            elif isinstance(result, PartsAnswered):
                self._parts_answered(group, result)
            elif result is not None:
                group.unknown_since = group.unknown_since or (sent_at if result.error.unknown else None)
                self._refused(group, result)
            elif self._retries_in_vain(group):
                self._drop_run(group)
            if not group.sends:
                group.scheduled = False
            elif group.error and isinstance(result, Refused):
                heapq.heappush(self.delayed, (retry_at + group.error.retry_after_seconds, id(group), group))
            else:
                self._ready.append(group)

    def expire(self) -> float:
        """Fails the sends whose time is over. Returns the next deadline, or infinity."""
        while True:
            now, soonest = time.monotonic(), math.inf
            for send in self.pending:
                soonest = min(soonest, send.deadline)
                if soonest <= now or not send.subscription:  # Only a call can have a later deadline.
                    break
            if soonest > now:
                return soonest
            group = self.pending[send]
            error = SeriatimError("DEADLINE", self._last_problem(group))
            self._fail(group, error, keep_run=True, start=group.sends.index(send))

    def _new_group(self, key: tuple[str, str]) -> Group:
        require(len(self.halted) < GROUPS_MAX, "resume the halted groups", "BUFFER_FULL")
        if len(self._groups) >= self._groups_max:
            self._groups = {key: one for key, one in self._groups.items() if one.scheduled or one.unreported()}
            self._groups_max = max(GROUPS_MAX, 2 * len(self._groups))
            # A forgotten group begins at sequence 1 again, and so needs a new producer id.
            self.identity = None
        group = self._groups[key] = Group(key)
        return group

    def _stored(self, group: Group, stored: Stored) -> None:
        if not stored.is_repeat:
            group.sequence += len(stored.receipts)
        start = 0
        for send in group.sends[: group.run]:
            end = start + len(send.messages)
            self._report(send, [] if send.timers_only else stored.receipts[start:end])
            start = end
        self._remove(group, 0, group.run)

    def _parts_answered(self, group: Group, answer: PartsAnswered) -> None:
        assert group.shared
        group.sequence += answer.stored_messages
        group.shared.shrink(answer.verdicts)
        if not group.shared.open_parts:
            self._end_shared_run(group, group.shared.verdicts)
        elif answer.stored_messages:
            self._end_before(group, group.shared.open_parts[0], group.shared.verdicts)
        elif self._retries_in_vain(group):
            self._drop_run(group)

    def _end_before(self, group: Group, deferred: Send, verdicts: Verdicts) -> None:
        """Ends a run that has stored one part. Each part from `deferred` on then tries alone."""
        group.isolate_run()
        rest = group.sends[group.sends.index(deferred) : group.run]
        group.run -= len(rest)
        self._end_shared_run(group, verdicts)
        if any(send not in self.pending for send in rest):
            group.run = len(rest)
            self._drop_run(group)

    def _end_shared_run(self, group: Group, verdicts: Verdicts) -> None:
        """Gives the parts their results, in order."""
        unknown = group.unknown_since is not None
        for at, send in enumerate(group.sends[: group.run]):
            verdict = verdicts[send]
            if not isinstance(verdict, SeriatimError):
                self._report(send, verdict)
            elif not send.independent:
                self._report_ordered(group, verdict, False, at, group.run if unknown else 0)
                self._remove_ordered(group, 0)
                return
            elif send in self.pending:
                self._report_failure(send, copy_of(verdict, unknown=unknown))
        self._remove(group, 0, group.run)

    def _refused(self, group: Group, refused: Refused) -> None:
        error, first = refused.error, group.sends[0]
        if error.code == "SEQUENCE_CONFLICT" and error.current_sequence > (first.expected or 0):
            # A stored run would be a duplicate, and a delayed attempt would conflict too.
            group.unknown_since = None
        is_certain = group.unknown_since is None
        # The supplier may have a newer token for one more attempt.
        was_denied = group.error is not None and group.error.code == error.code
        may_get_token = error.code == "UNAUTHENTICATED" and self._has_supplier and not was_denied
        group.error = error
        group.failures += 1
        group.timeouts += error.code == "DEADLINE"
        has_other_suspects = refused.is_shared or (is_certain and group.run > 1)
        # A name keeps its producer id, so asking the group for its sequence helps at most once.
        may_renew = is_certain and not (self._is_named and group.is_renewed)
        if self._retries_in_vain(group):
            self._drop_run(group)
        elif has_other_suspects and _ABOUT_ONE_MESSAGE.fullmatch(error.code):
            if group.shared and not refused.is_shared:
                group.unshare_run()
            else:
                group.isolate_run()
        elif error.code in _IDENTITY_LOST and may_renew:
            self._renew(group)
            group.is_renewed = True
        elif not (error.retryable or may_get_token):
            self._give_up(group, error, is_certain)
        elif error.retry_after_seconds > self._seconds_left(group):
            self._fail(group, error, keep_run=True)

    def _seconds_left(self, group: Group) -> float:
        deadline = next((send.deadline for send in group.sends if send in self.pending), math.inf)
        return max(0, deadline - time.monotonic())

    def _give_up(self, group: Group, error: SeriatimError, is_certain: bool) -> None:
        if group.shared and is_certain:
            group.isolate_run()
            group.forget_run()
            return
        if group.shared and group.shared.try_one_part(error):
            group.error = None  # It needs no pause.
            return
        first = group.sends[0]
        halts = any(send.halts for send in group.sends[: group.run]) if group.shared else first.halts
        if error.first_receipt:  # Such an error is about one run.
            error.first_receipt.group = group.key[1]
        if halts and not first.independent and error.code not in CONDITION_FAILED:
            self.halted[group.key] = error
        if error.code == "PRODUCER_FENCED":
            self._fence = error
        if not is_certain:
            self._renew(group)
        if group.shared:
            known = group.shared.verdicts if first.independent else {}
            self._end_shared_run(group, {send: known.get(send, error) for send in group.sends[: group.run]})
            self._log.note(group.key[1], error)
        else:
            self._fail(group, error, keep_run=False)

    def _retries_in_vain(self, group: Group) -> bool:
        """True if the run is not stored, and has a send that has given up."""
        if group.unknown_since is not None:
            return False
        if group.shared:
            return any(send not in self.pending for send in group.sends[: group.run])
        return group.sends[0] not in self.pending

    def _drop_run(self, group: Group) -> None:
        """Removes the sends of the run that have given up. The others wait again."""
        run = group.sends[: group.run]
        gone = [send for send in run if send not in self.pending]
        group.sends[: group.run] = gone + [send for send in run if send in self.pending]
        self._remove(group, 0, len(gone))
        if not gone[0].independent:
            self._fail_behind(group, run.index(gone[0]))

    def _fail_behind(self, group: Group, start: int) -> None:
        at = group.next_ordered(start)
        if at is not None and group.sends[at].is_behind_call:
            error = SeriatimError("EARLIER_FAILED", "an earlier call to the group was withdrawn, and is not stored")
            self._fail(group, error, keep_run=True, start=at)

    def _fail(self, group: Group, error: SeriatimError, keep_run: bool, start: int = 0) -> None:
        """Fails the send at `start`, and those that must not overtake it.

        With `keep_run`, a run that might be stored goes on.
        """
        uncertain = group.run if group.sent_at or group.unknown_since else 0
        kept = max(start, uncertain) if keep_run else 0
        first = group.sends[start]
        if first.independent:
            if first in self.pending:
                self._report_failure(first, copy_of(error, unknown=start < uncertain))
            self._remove(group, kept, start + 1)
        else:
            self._report_ordered(group, error, keep_run, start, uncertain)
            self._remove_ordered(group, kept)
        if error.code not in CONDITION_FAILED:
            self._log.note(group.key[1], error)

    def _report_ordered(self, group: Group, error: SeriatimError, keep_run: bool, start: int, uncertain: int) -> None:
        places = enumerate(group.sends[start:], start)
        waiting = [(at, send) for at, send in places if send in self.pending and not send.independent]
        if any(not send.subscription for _, send in waiting):
            self.halt_if_named(group.key, error)
        for at, send in waiting:
            shares_fate = at < uncertain and error.code not in ID_REFUSED
            is_cause = at == start or shares_fate or (keep_run and send is waiting[0][1])
            if is_cause:
                self._report_failure(send, copy_of(error, unknown=at < uncertain))
            else:
                text = error.text if error.code == "EARLIER_FAILED" else str(error)
                self._report_failure(send, SeriatimError("EARLIER_FAILED", text, at < uncertain))
            group.failed.append((send, error))
            if send.owner and (group.missed is None or group.missed.is_known()):
                group.missed = send

    def _report_failure(self, send: Send, error: SeriatimError) -> None:
        error.id = send.id or None
        error._may_store_twice = error.unknown and not send.id
        error._is_halted = send.key in self.halted
        send.error = error
        self._report(send, error)

    def _report(self, send: Send, result: Receipts | SeriatimError) -> None:
        if self.pending.pop(send, None):
            self.results.append((send, result))

    def _remove_ordered(self, group: Group, start: int) -> None:
        rest = group.sends[start:]
        ordered = [send for send in rest if not send.independent]
        group.sends[start:] = ordered + [send for send in rest if send.independent]
        self._remove(group, start, start + len(ordered))

    def _remove(self, group: Group, start: int, end: int) -> None:
        for send in group.sends[start:end]:
            self.free_bytes += send.memory
            send.messages, send.timers = [], ()  # `Group.failed` can keep the send for long.
        del group.sends[start:end]
        if start == 0 or (group.shared and start < min(end, group.run)):
            group.forget_run()

    def _renew(self, group: Group) -> None:
        """Lets the group begin again: with a new producer id, or by asking for its sequence."""
        if group.identity == self.identity:
            self.identity = None
        group.identity = None
        group.sequence = 1

    def _last_problem(self, group: Group) -> str:
        return str(group.error or self._outage.problem or "PEER_UNREACHABLE: no answer")
