"""What a producer learns of stored messages."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import NamedTuple, Self


class _Place(NamedTuple):
    partition: int
    offset: int
    sequence: int


class Receipt(_Place):
    """Where a message is stored. As a tuple, it has `partition`, `offset` and `sequence`.

    The sequence is the message's position in its group, from 1.
    """

    group: str = ""
    route_epoch: int = 0
    """It rises when the group moves or begins again."""
    duplicate: bool = False
    """An earlier send with the same id has stored the message."""

    def __new__(
        cls,
        partition: int,
        offset: int,
        sequence: int,
        *,
        group: str = "",
        route_epoch: int = 0,
        duplicate: bool = False,
    ) -> Self:
        receipt = tuple.__new__(cls, (partition, offset, sequence))
        receipt.group = group
        receipt.route_epoch = route_epoch
        receipt.duplicate = duplicate
        return receipt

    def to_text(self) -> str:
        """Gives all that `wait_for_reply` needs, to store it. `parse` reads the text."""
        return f"{self.partition}:{self.offset}:{self.sequence}:{self.route_epoch}:{self.group}"

    @classmethod
    def parse(cls, text: str) -> Self:
        """Reads what `to_text` gives. Raises ValueError for another text."""
        partition, offset, sequence, route_epoch, group = text.split(":", 4)
        return cls(int(partition), int(offset), int(sequence), group=group, route_epoch=int(route_epoch))


def receipts_of(places: Iterable[tuple[int, int, int]], route_epochs: Iterable[int]) -> list[Receipt]:
    """It is faster than the constructor."""
    receipts = [tuple.__new__(Receipt, place) for place in places]
    for receipt, route_epoch in zip(receipts, route_epochs, strict=False):
        receipt.route_epoch = route_epoch
    return receipts


@dataclass(frozen=True)
class GroupPosition:
    """How far a named producer has come in a group."""

    group: str
    last_producer_sequence: int
    """The number of this producer's messages in the group. A send of only timers counts as one."""
    last_group_sequence: int
    """The group's last sequence, whoever has sent that message."""
