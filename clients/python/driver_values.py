"""The driver's commands on values, with the types and literals that they need."""

import contextlib
import dataclasses
import functools
import logging
import logging.handlers
from collections.abc import Callable, Iterator
from datetime import UTC, date, datetime, timedelta, timezone
from decimal import Decimal
from enum import Enum
from types import GenericAlias
from typing import Any, Literal, TypedDict
from uuid import UUID

from seriatim import Step

Command = dict[str, Any]
Renamed = TypedDict("Renamed", {"order-id": str})


class Status(Enum):
    OPEN = "OPEN"
    PAID = "PAID"


def run(client: Any, command: Command) -> Command:
    with logged_warnings() as answer:
        if command["op"] == "deposit":
            depositing_worker(client, command).run(signals=False)
            return answer
        box = box_of(command)
        topic = client.topic(command["topic"], type(box))
        if command["op"] == "writeValue":
            topic.send(command["group"], box)
        else:
            answer |= compared(box, [record.value for record in topic.read(command["group"])])
        return answer


async def run_async(client: Any, command: Command) -> Command:
    with logged_warnings() as answer:
        if command["op"] == "deposit":
            await depositing_worker(client, command).run_async(signals=False)
            return answer
        box = box_of(command)
        topic = client.topic(command["topic"], type(box))
        if command["op"] == "writeValue":
            await topic.send(command["group"], box)
        else:
            answer |= compared(box, [record.value async for record in topic.read(command["group"])])
        return answer


@contextlib.contextmanager
def logged_warnings() -> Iterator[Command]:
    """Gives an answer, and adds the warnings to it at the end."""
    log, handler = logging.getLogger("seriatim"), logging.handlers.BufferingHandler(1000)
    answer: Command = {}
    log.addHandler(handler)
    try:
        yield answer
    finally:
        log.removeHandler(handler)
    answer["warnings"] = [record.getMessage() for record in handler.buffer]


def compared(box: Any, found: list[Any]) -> Command:
    def exact(value: Any) -> object:
        """`==` ignores types, scales and offsets. In Python's typing, an int is a valid float."""
        if type(box.v) is float and type(value) is int:
            return float, value
        return type(value), str(value) if isinstance(value, Decimal | datetime) else value

    return {"equal": [exact(one.v) for one in found] == [exact(box.v)], "shown": repr(found)}


def declare(command: Command, title: str, /, **fields: Any) -> Any:
    """Makes a dataclass or a model. A field is a type, or a type with its default's factory."""

    def definitions(field: Callable[..., Any]) -> dict[str, Any]:
        return {
            name: (kind[0], field(default_factory=kind[1])) if isinstance(kind, tuple) else (kind, field())
            for name, kind in fields.items()
        }

    if command.get("variant") == "pydantic":
        import pydantic

        return pydantic.create_model(title, **definitions(pydantic.Field))
    members = [(name, kind, field) for name, (kind, field) in definitions(dataclasses.field).items()]
    return dataclasses.make_dataclass(title, members)


def renamed_record(command: Command) -> tuple[Any, Any]:
    kind: Any = Renamed
    if command.get("variant") == "pydantic":
        import pydantic

        kind = pydantic.create_model("Renamed", order_id=(str, pydantic.Field(alias="order-id")))
    return kind, kind(**{"order-id": "o-17"})


def box_of(command: Command) -> Any:
    record = functools.partial(declare, command)
    item = record("Item", sku=str, count=int)
    card = record("Card", type=Literal["card"], last4=str)
    transfer = record("Transfer", type=Literal["transfer"], iban=str)
    values: dict[str, tuple[Any, Any]] = {  # With `...`, the program does not set the field.
        "text-empty": (str, ""),
        "text-unicode": (str, "Zoë 東京 😀"),
        "text-escapes": (str, 'a"b\\c\n\t<&>'),
        "text-of-digits": (str, "007"),
        "text-like-a-time": (str, "2026-03-01T12:00:00+02:00"),
        "false": (bool, False),
        "zero": (int, 0),
        "int32-lowest": (int, -2147483648),
        "int64-safe": (int, 9007199254740991),
        "int64-id": (int, 1234567890123456789),
        "int64-negative": (int, -9007199254740993),
        "float-sum": (float, 0.1 + 0.2),
        "float-whole": (float, 3.0),
        "float-small": (float, 1e-7),
        "float-large": (float, 1e21),
        "decimal-price": (Decimal, Decimal("19.99")),
        "decimal-zeros": (Decimal, Decimal("-100.50")),
        "decimal-long": (Decimal, Decimal("1234567890.123456789012")),
        "time-utc": (datetime, datetime(2026, 3, 1, 10, tzinfo=UTC)),
        "time-millis": (datetime, datetime(2026, 3, 1, 10, 0, 0, 123000, UTC)),
        "time-micros": (datetime, datetime(2026, 3, 1, 10, 0, 0, 123456, UTC)),
        "time-offset": (datetime, datetime(2026, 3, 1, 12, tzinfo=timezone(timedelta(hours=5.5)))),
        "date": (date, date(2024, 2, 29)),
        "uuid": (UUID, UUID("123e4567-e89b-42d3-a456-426614174000")),
        "enum": (Status, Status.PAID),
        "optional-absent": ((str | None, lambda: None), ...),
        "optional-zero": ((int | None, lambda: None), 0),
        "list": (list[int], [3, 1, 2, 1]),
        "list-empty": (list[str], []),
        "list-unset": ((list[str], list), ...),
        "list-with-null": (list[int | None], [1, None, 3]),
        "list-of-records": (GenericAlias(list, item), [item(sku="a", count=1), item(sku="b", count=2)]),
        "set": (set[str], {"pear", "apple", "fig"}),
        "map": (dict[str, int], {"": 0, "a.b": 1, "ü": 2}),
        "map-empty": (dict[str, int], {}),
        "map-unset": ((dict[str, int], dict), ...),
        "map-by-number": (dict[int, str], {1: "one", 20: "twenty"}),
        "record": (item, item(sku="a", count=1)),
        "record-renamed": renamed_record(command),
        "union-first": (card | transfer, card(type="card", last4="4242")),
        "union-second": (card | transfer, transfer(type="transfer", iban="DE02")),
        "untyped": (Any, {"a": [1, 2.5, "x", True, None], "b": {}}),
    }
    kind, value = values[command["name"]]
    box = record("Box", v=kind)
    return box() if value is ... else box(v=value)


def depositing_worker(client: Any, command: Command) -> Any:
    """Gives a worker that stops after one step."""
    is_newer = command["shape"] == "newer"

    def record(title: str, older: dict[str, Any], **added: Any) -> Any:
        return declare(command, title, **(older | added if is_newer else older))

    def book(step: Step[Any, Any, Any]) -> None:
        worker.stop()
        account = step.state
        assert account is not None
        account.cents += step.value.cents
        account.cards["main"].limit += 1
        account.cards.pop(step.value.by, None)
        if is_newer:
            account.visitors.append(step.value.by)
        step.set_state(account)

    owner = record("Owner", {"name": str}, email=str)
    card = record("Card", {"limit": int}, label=(str | None, lambda: None))
    older = {"cents": int, "owner": owner, "cards": GenericAlias(dict, (str, card))}
    state = record("Account", older, frozen=bool, ledger=int, rate=Decimal, opened=datetime, visitors=list[str])
    topic = client.topic(command["topic"], declare(command, "Deposit", cents=int, by=str))
    steps = topic.subscription(command["subscription"], state=state, keep_unknown_fields=command["keepUnknownFields"])
    worker = steps.worker(book)
    return worker
