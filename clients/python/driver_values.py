"""The driver's commands on values, with the types and literals that they need."""

import dataclasses
import functools
import math
from collections.abc import Callable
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


@dataclasses.dataclass
class Unset:
    """The program does not set the field, so it has its default."""

    default: object


@dataclasses.dataclass
class Digits:
    """Equals a value of any type that prints exactly these digits."""

    text: str


def run(client: Any, command: Command) -> Command:
    if command["op"] == "deposit":
        depositing_worker(client, command).run(signals=False)
        return {}
    box, literal = sample_of(command)
    topic = client.topic(command["topic"], box)
    if command["op"] == "readValue":
        return compared(literal, [record.value.cargo for record in topic.read(command["group"])])
    topic.send(command["group"], box() if isinstance(literal, Unset) else box(cargo=literal))
    return {}


async def run_async(client: Any, command: Command) -> Command:
    if command["op"] == "deposit":
        await depositing_worker(client, command).run_async(signals=False)
        return {}
    box, literal = sample_of(command)
    topic = client.topic(command["topic"], box)
    if command["op"] == "readValue":
        return compared(literal, [record.value.cargo async for record in topic.read(command["group"])])
    await topic.send(command["group"], box() if isinstance(literal, Unset) else box(cargo=literal))
    return {}


def compared(literal: Any, found: list[Any]) -> Command:
    def exact(value: Any) -> object:
        """`==` ignores types, scales and offsets. In Python's typing, an int is a valid float."""
        if isinstance(value, Unset):
            return exact(value.default)
        if isinstance(literal, Digits):
            return value if value is literal else Digits(str(value))
        if type(literal) is float and type(value) is int:
            return float, float(value)
        return type(value), str(value) if isinstance(value, Decimal | datetime) else value

    return {"equal": [exact(one) for one in found] == [exact(literal)], "shown": repr(found)}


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


def secret(command: Command) -> tuple[Any, Any]:
    kind: Any = str
    if command.get("variant") == "pydantic":
        import pydantic

        kind = pydantic.SecretStr
    return kind, kind("hunter2")


def sample_of(command: Command) -> tuple[Any, Any]:
    """Gives the message's type, and the literal of its field."""
    record = functools.partial(declare, command)
    item = record("Item", sku=str, count=int)
    card = record("Card", type=Literal["card"], last4=str)
    transfer = record("Transfer", type=Literal["transfer"], iban=str)
    values: dict[str, tuple[Any, Any]] = {
        "text-empty": (str, ""),
        "text-unicode": (str, "Zoë 東京 😀"),
        "text-escapes": (str, 'a"b\\c\n\t<&>'),
        "text-of-digits": (str, "007"),
        "text-like-a-time": (str, "2026-03-01T12:00:00+02:00"),
        "text-secret": (str, "hunter2"),
        "false": (bool, False),
        "zero": (int, 0),
        "int32-lowest": (int, -2147483648),
        "int64-safe": (int, 9007199254740991),
        "int64-id": (int, 1234567890123456789),
        "int64-negative": (int, -9007199254740993),
        "int64-highest": (int, 2**63 - 1),
        "float-sum": (float, 0.1 + 0.2),
        "float-whole": (float, 3.0),
        "float-small": (float, 1e-7),
        "float-large": (float, 1e21),
        "float-tenth": (float, 0.1),
        "float-huge": (float, 2e23),
        "decimal-price": (Decimal, Decimal("19.99")),
        "decimal-zeros": (Decimal, Decimal("-100.50")),
        "decimal-long": (Decimal, Decimal("1234567890.123456789012")),
        "time-utc": (datetime, datetime(2026, 3, 1, 10, tzinfo=UTC)),
        "time-millis": (datetime, datetime(2026, 3, 1, 10, 0, 0, 123000, UTC)),
        "time-micros": (datetime, datetime(2026, 3, 1, 10, 0, 0, 123456, UTC)),
        "time-nanos": (str, "2026-03-01T10:00:00.123456789Z"),
        "time-offset": (datetime, datetime(2026, 3, 1, 12, tzinfo=timezone(timedelta(hours=5.5)))),
        "time-null": ((datetime | None, lambda: None), None),
        "date": (date, date(2024, 2, 29)),
        "date-null": ((date | None, lambda: None), None),
        "uuid": (UUID, UUID("123e4567-e89b-42d3-a456-426614174000")),
        "enum": (Status, Status.PAID),
        "optional-absent": ((str | None, lambda: None), Unset(None)),
        "optional-zero": ((int | None, lambda: None), 0),
        "list": (list[int], [3, 1, 2, 1]),
        "list-empty": (list[str], []),
        "list-unset": ((list[str], list), Unset([])),
        "list-with-null": (list[int | None], [1, None, 3]),
        "list-of-records": (GenericAlias(list, item), [item(sku="a", count=1), item(sku="b", count=2)]),
        "set": (set[str], {"pear", "apple", "fig"}),
        "map": (dict[str, int], {"": 0, "a.b": 1, "ü": 2}),
        "map-empty": (dict[str, int], {}),
        "map-unset": ((dict[str, int], dict), Unset({})),
        "map-by-number": (dict[int, str], {1: "one", 20: "twenty"}),
        "record": (item, item(sku="a", count=1)),
        "record-renamed": renamed_record(command),
        "union-first": (card | transfer, card(type="card", last4="4242")),
        "union-second": (card | transfer, transfer(type="transfer", iban="DE02")),
        "untyped": (Any, {"a": [1, 2.5, "x", True, None], "b": {}}),
        "int64-as-float": (float, Digits("1234567890123456789")),
        "int64-as-untyped": (Any, Digits("1234567890123456789")),
        "decimal-as-float": (float, Digits("1234567890.123456789012")),
        "micros-as-instant": (datetime, datetime(2026, 3, 1, 10, 0, 0, 123456, UTC)),
        "nanos-as-instant": (datetime, Digits("2026-03-01 10:00:00.123456789+00:00")),
        "offset-as-instant": (datetime, datetime(2026, 3, 1, 12, tzinfo=timezone(timedelta(hours=5.5)))),
        "null-as-instant": (datetime, None),
        "float-like-an-id": (float, 1.2345678901234568e18),
        "float-nan": (float, math.nan),
        "text-broken": (str, "\ud83d"),
        "secret": secret(command),
    }
    kind, literal = values[command["name"]]
    return record("Box", cargo=kind), literal


def depositing_worker(client: Any, command: Command) -> Any:
    """Gives a worker that stops after one step."""
    is_newer = command["shape"] == "newer"

    def record(title: str, older: dict[str, Any], **added: Any) -> Any:
        return declare(command, title, **(older | added if is_newer else older))

    def book(step: Step[Any, Any, Any]) -> None:
        worker.stop()
        account = step.state
        assert account is not None
        by = step.value.by
        added = {"count": step.value.cents} | ({"label": by} if is_newer else {})
        account.cents += step.value.cents
        del account.cards[by]
        account.cards[f"{by}+"] = card(**added)
        account.lines = [*(one for one in account.lines if one.id != by), line(id=f"{by}+", **added)]
        account.notes = [*(one for one in account.notes if one.text != by), note(text=f"{by}+", **added)]
        account.cards["main"].count += 1
        next(one for one in account.lines if one.id == "main").count += 1
        next(one for one in account.notes if one.text == "main").count += 1
        account.lines.reverse()
        if step.value.reversesNotes:
            account.notes.reverse()
        step.set_state(account)

    label = (str | None, lambda: None)
    card = record("Card", {"count": int}, label=label)
    line = record("Line", {"id": str, "count": int}, label=label)
    note = record("Note", {"text": str, "count": int}, label=label)
    older = {
        "cents": int,
        "owner": record("Owner", {"name": str}, email=str),
        "cards": GenericAlias(dict, (str, card)),
        "lines": GenericAlias(list, line),
        "notes": GenericAlias(list, note),
    }
    state = record("Account", older, frozen=bool, ledger=int, rate=Decimal, opened=datetime)
    topic = client.topic(command["topic"], declare(command, "Payment", cents=int, by=str, reversesNotes=bool))
    worker = topic.subscription(command["subscription"], state=state).worker(book)
    return worker
