"""A repeat with an id needs the bytes that earlier releases wrote."""

from dataclasses import dataclass, field
from datetime import UTC, date, datetime, time
from decimal import Decimal
from enum import Enum
from typing import Any
from uuid import UUID

import pydantic
import pytest

from seriatim import JsonCodec, PydanticCodec


class Color(Enum):
    RED = "red"


class Line(pydantic.BaseModel):
    unit_price: Decimal = pydantic.Field(Decimal("1.50"), alias="unitPrice")
    tags: set[str] = pydantic.Field(default_factory=lambda: set("cab"))
    sizes: set[int] = pydantic.Field(default_factory=lambda: {8, 1})
    at: datetime = datetime(2030, 1, 1, tzinfo=UTC)


@dataclass
class Order:
    text: str = 'é\n"😀\u2028'
    numbers: tuple[int, float, float, float] = (2**63, 3.0, 1e21, 1e-7)
    times: tuple[datetime, date, time] = (datetime(2030, 1, 1, 0, 0, 0, 5000, UTC), date(2024, 2, 29), time(9))
    keys: dict[int, UUID] = field(default_factory=lambda: {2: UUID(int=2), 1: UUID(int=1)})
    sizes: frozenset[int] = frozenset((8, 1))
    color: Color = Color.RED
    rest: Any = None
    lines: list[Line] = field(default_factory=lambda: [Line.model_validate({})])


IDS = '{"2":"00000000-0000-0000-0000-000000000002","1":"00000000-0000-0000-0000-000000000001"}'
LINE = '{"unitPrice":"1.50","tags":["a","b","c"],"sizes":[8,1],"at":"2030-01-01T00:00:00Z"}'


@pytest.mark.parametrize(
    ("codec", "small", "zone", "sizes"),
    [(JsonCodec, "1e-07", "+00:00", "[1,8]"), (PydanticCodec, "1e-7", "Z", "[8,1]")],
)
def test_writes_the_bytes_of_earlier_releases(codec: Any, small: str, zone: str, sizes: str) -> None:
    # The versions of Pydantic differ in the sign of an exponent.
    large = "1e+21" if codec is JsonCodec else pydantic.TypeAdapter(float).dump_json(1e21).decode()
    assert codec(Order).encode(Order()).decode() == (
        f'{{"text":"é\\n\\"😀\u2028","numbers":[9223372036854775808,3.0,{large},{small}],'
        f'"times":["2030-01-01T00:00:00.005000{zone}","2024-02-29","09:00:00"],'
        f'"keys":{IDS},"sizes":{sizes},"color":"red","rest":null,"lines":[{LINE}]}}'
    )
