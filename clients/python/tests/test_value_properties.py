"""Random types and values, from fixed seeds."""

import json
from dataclasses import make_dataclass
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from random import Random
from typing import Literal
from uuid import UUID

import pydantic
import pytest
from stored_states import Ledger
from typing_extensions import TypedDict

from seriatim import JsonCodec, PydanticCodec

SEEDS = range(30)


def text_of(random):
    return "".join(random.choices('a0 ."\\\n\x00é東😀', k=random.randrange(6)))


def time_of(random):
    zone = timezone(timedelta(minutes=15 * random.randint(-48, 48)))
    return datetime(1970, 1, 1, tzinfo=zone) + timedelta(microseconds=random.getrandbits(52))


SCALARS = {
    str: text_of,
    int: lambda random: random.randint(-(2**63), 2**63),
    UUID: lambda random: UUID(int=random.getrandbits(128)),
    date: lambda random: time_of(random).date(),
    datetime: time_of,
    bool: lambda random: random.random() < 0.5,
    float: lambda random: random.uniform(-1, 1) * 10.0 ** random.randint(-30, 30),
    Decimal: lambda random: Decimal(f"{random.randint(-(10**30), 10**30)}e{random.randint(-35, 3)}"),
}


def make_model(name, fields):
    return pydantic.create_model(name, **{field: (kind, ...) for field, kind in fields.items()})


DECLARATIONS = [lambda name, fields: make_dataclass(name, fields.items()), make_model, TypedDict]


def record_types(random, depth):
    """Gives an older type, a newer one with more fields, and what makes a value of the newer."""
    tag, declare = f"R{random.getrandbits(32)}", random.choice(DECLARATIONS)
    fields = {"tag": (Literal[tag], Literal[tag], lambda: tag)}
    fields |= {name: any_types(random, depth - 1) for name in ("a", "b", "added")}
    older = declare(tag, {name: one[0] for name, one in fields.items() if name != "added"})
    newer = declare(tag, {name: one[1] for name, one in fields.items()})
    return older, newer, lambda: newer(**{name: one[2]() for name, one in fields.items()})


def any_types(random, depth):
    scalar, key = random.choice(list(SCALARS)), random.choice([str, int, UUID, date])
    form = random.choice(["set", "record", "union", "list", "map", "optional"]) if depth > 0 else "scalar"

    def some(make):
        return [make() for _ in range(random.randrange(4))]

    if form == "scalar":
        return scalar, scalar, lambda: SCALARS[scalar](random)
    if form == "set":
        return set[str], set[str], lambda: set(some(lambda: text_of(random)))
    older, newer, make = record_types(random, depth)
    if form == "union":
        other = record_types(random, depth)
        return older | other[0], newer | other[1], lambda: random.choice([make, other[2]])()
    return {
        "record": (older, newer, make),
        "list": (list[older], list[newer], lambda: some(make)),
        "map": (dict[key, older], dict[key, newer], lambda: {SCALARS[key](random): one for one in some(make)}),
        "optional": (older | None, newer | None, lambda: random.choice([make(), None])),
    }[form]


@pytest.mark.parametrize("seed", SEEDS)
def test_a_value_survives_both_codecs_and_an_older_worker(broker, seed, caplog):
    older, newer, make = record_types(Random(seed), 2 + (seed % 5 == 0))
    codecs = [(codec(older), codec(newer)) for codec in (JsonCodec, PydanticCodec)]
    values = [make() for _ in range(5)]
    for older_codec, newer_codec in codecs:
        ledger = Ledger(broker, older_codec, "")
        for value in values:
            data = newer_codec.encode(value)
            assert [reader.decode(data) for _, reader in codecs] == [value, value]
            assert newer_codec.encode(newer_codec.decode(data)) == data
            ledger.store(data.decode())
            ledger.steps.set_state("g", older_codec.decode(data))
            assert json.loads(ledger.stored()) == json.loads(data)
    assert caplog.messages == []
