"""What a producer knows of one group, and what an attempt can do to its run."""

from dataclasses import dataclass, field
from typing import NamedTuple

from .._errors import SeriatimError
from .send import Receipts, Send
from .shared_run import SharedRun, Verdicts, shared_run_of


class Identity(NamedTuple):
    producer_id: int
    epoch: int


class Stored(NamedTuple):
    receipts: Receipts
    is_repeat: bool  # Another send with the run's id has stored it, so it used no sequence.


class PartsAnswered(NamedTuple):
    """The answer to a shared run. If it is stored, each open part has its receipts."""

    verdicts: Verdicts
    stored_messages: int


class Refused(NamedTuple):
    error: SeriatimError
    is_shared: bool = False  # Another run of the request might be the cause.


Result = Stored | PartsAnswered | Refused | None
"""None: another run has spoiled the request, and this one can go again at once."""


@dataclass(eq=False, slots=True)
class Group:
    key: tuple[str, str]  # The topic and the group's name.
    sends: list[Send] = field(default_factory=list)
    identity: Identity | None = None
    sequence: int = 1  # The producer sequence of the next run.
    run: int = 0  # The first so many sends form the run. After an unknown attempt it never changes.
    shared: SharedRun | None = None
    unknown_since: float | None = None
    sent_at: float | None = None  # Set while the run is in flight.
    has_left: bool = False  # The attempt in flight has come as far as its request.
    scheduled: bool = False  # Ready, delayed or in flight.
    is_renewed: bool = False  # The run has been refused under an earlier identity.
    failures: int = 0
    timeouts: int = 0  # Each gives the later attempts a second more.
    error: SeriatimError | None = None
    failed: list[tuple[Send, SeriatimError]] = field(default_factory=list)  # Until reported.
    missed: Send | None = None  # A failed send of `enqueue`. The next one tells of it.

    def form_run(self, space: int, count: int) -> tuple[int, int]:
        """Takes the sends that fit, at least one. Gives the run's bytes and messages."""
        first = self.sends[0]
        if self.unknown_since is not None or (first.own_run and self._share_run(space, count)):
            run = self.outgoing()
            return sum(send.size for send in run), sum(len(send.messages) for send in run)
        size, length, self.run = first.size, len(first.messages), 1
        while self.run < len(self.sends) and not first.own_run:
            send = self.sends[self.run]
            if send.own_run or size + send.size > space or length + len(send.messages) > count:
                break
            size += send.size
            length += len(send.messages)
            self.run += 1
        return size, length

    def _share_run(self, space: int, count: int) -> bool:
        if self.shared and self.shared.verdicts and not self.sends[0].alone:
            return True
        self.shared = shared_run_of(self.sends, space, count) if self.identity and len(self.sends) > 1 else None
        if self.shared:
            self.run = len(self.shared.open_parts)
        return self.shared is not None

    def outgoing(self) -> list[Send]:
        """Gives the sends of the next attempt."""
        return self.shared.open_parts if self.shared else self.sends[: self.run]

    def unreported(self) -> SeriatimError | None:
        """A send must not pass a failure that the application can't know yet."""
        while self.failed and self.failed[-1][0].is_reported():
            self.failed.pop()
        return self.failed[-1][1] if self.failed else None

    def next_ordered(self, start: int) -> int | None:
        """Gives the place of the first send from `start` on that is not independent."""
        return next((at for at in range(start, len(self.sends)) if not self.sends[at].independent), None)

    def may_be_stored(self, send: Send) -> bool:
        return (self.has_left or self.unknown_since is not None) and send in self.sends[: self.run]

    def isolate_run(self) -> None:
        for send in self.sends[: self.run]:
            send.alone = True

    def unshare_run(self) -> None:
        """Lets the parts go singly, at once, and in requests with other groups."""
        for send in self.sends[: self.run]:
            send.unshared = True
        self.forget_run()

    def forget_run(self) -> None:
        self.run = self.failures = self.timeouts = 0
        self.unknown_since = self.error = self.shared = None
        self.is_renewed = False
