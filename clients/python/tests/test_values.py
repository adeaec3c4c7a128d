"""A value comes back equal, or the codec warns."""

import pickle
from collections import Counter, OrderedDict, deque
from collections.abc import Sequence, Set as AbstractSet
from dataclasses import dataclass, make_dataclass
from datetime import UTC, date, datetime, time
from decimal import Decimal
from enum import Enum
from typing import Annotated, Any, Final, Generic, Literal, NamedTuple, NewType, NotRequired, TypeVar
from uuid import UUID

import pydantic
import pytest
from pydantic import AliasChoices, AliasPath, BaseModel, BeforeValidator, Field, PlainSerializer, RootModel, SecretStr
from typing_extensions import TypeAliasType, TypedDict

from seriatim import JsonCodec, PydanticCodec

T = TypeVar("T")
Name = NewType("Name", str)
Many = TypeAliasType("Many", list[T], type_params=(T,))
both_codecs = pytest.mark.parametrize("codec", [JsonCodec, PydanticCodec])
LETTERS, SORTED = set("hgfedcba"), '["a","b","c","d","e","f","g","h"]'


class Color(Enum):
    RED = "red"


@dataclass
class Page(Generic[T]):
    first: T
    next: "Page[T] | None" = None


@dataclass
class Prices(Page[Decimal]):
    version: Final[int] = 1


class Point(NamedTuple):
    x: int
    y: Decimal


class Noted(TypedDict):
    note: "NotRequired[str]"


@pydantic.dataclasses.dataclass
class Aliased:
    total: int = Field(0, alias="Total")


@dataclass
class Cart:
    type: Literal["cart"]
    items: list[str]


@dataclass
class Payment:
    type: Literal["payment"]
    amount: Decimal


class Tag(BaseModel, frozen=True):
    name: str
    weight: float | None = None


class OwnedTag(Tag, frozen=True):
    owner: str


def model_of(kind, field=..., **config):
    return pydantic.create_model("Box", v=(kind, field), __config__=config)


@both_codecs
@pytest.mark.parametrize(
    ("kind", "value"),
    [
        (Page[Decimal], Page(Decimal(1), Page(Decimal(2)))),
        (Point, Point(1, Decimal("1.50"))),
        (Noted, {}),
        (Aliased, Aliased(Total=5)),
        (Many[time], [time(12, 30)]),
        (dict[int, dict[Color, dict[UUID, dict[Name, int]]]], {-1: {Color.RED: {UUID(int=1): {"7": 1}}}}),
        (tuple[deque[int], Counter[str], OrderedDict[str, int]], (deque([1]), Counter("aa"), OrderedDict(a=1))),
        (AbstractSet[str], frozenset("ab")),
        (set[Tag], {Tag(name="a"), Tag(name="b")}),
    ],
)
def test_knows_the_usual_ways_to_declare_a_type(codec, kind, value, caplog):
    assert codec(kind).decode(codec(kind).encode(value)) == value
    assert caplog.messages == []


def test_knows_a_generic_base_and_a_local_class_that_refers_to_itself():
    @dataclass
    class Node:
        next: "Node | None"

    assert JsonCodec(Prices).decode(b'{"first":"1.5"}') == Prices(Decimal("1.5"))
    assert JsonCodec(Node).decode(b'{"next":{}}') == Node(Node(None))


@both_codecs
@pytest.mark.parametrize("declare", [model_of, lambda kind: make_dataclass("Box", [("v", kind)])])
@pytest.mark.parametrize(
    ("kind", "text", "value"),
    [
        (list[str], "null", []),
        (Sequence[str], "", []),
        (set[str], "null", set()),
        (dict[str, list[int]], '{"a":null}', {"a": []}),
        (dict[str, int], "", {}),
        (list[str] | None, "null", None),
        (str | None, "", None),
        (Noted, '{"note":null}', {}),
        (int, "3.0", 3),
        (int, "1e+21", 10**21),
        (Decimal, "5", Decimal(5)),
        (Decimal | None, "-100.50", Decimal("-100.50")),
        (list[Decimal], "[1234567890.123456789012]", [Decimal("1234567890.123456789012")]),
        (Point, "[1,2.50]", Point(1, Decimal("2.50"))),
        (float, "0.10000000000000001", 0.1),
        (Cart | Payment, '{"type":"payment","amount":1.10}', Payment("payment", Decimal("1.10"))),
        (Payment | Cart, '{"type":"cart"}', Cart("cart", [])),
    ],
)
def test_reads_what_other_languages_write(codec, declare, kind, text, value, caplog):
    data = f'{{"v":{text}}}' if text else "{}"
    assert repr(codec(declare(kind)).decode(data.encode()).v) == repr(value)
    assert caplog.messages == []


@both_codecs
@pytest.mark.parametrize(
    ("kind", "data"), [(int, b'{"v":1.5}'), (int, b'{"v":null}'), (str, b"{}"), (list[int], b'{"w":1}')]
)
def test_invents_no_value(codec, kind, data):
    with pytest.raises(ValueError, match="Box"):
        codec(make_dataclass("Box", [("v", kind)])).decode(data)


def test_a_number_that_fits_a_union_or_a_validator_keeps_its_kind():
    assert type(JsonCodec(Decimal | float).decode(b"1.5")) is float
    assert PydanticCodec(Annotated[Decimal, BeforeValidator(lambda euros: euros * 2)]).decode(b"1.50") == 3


@both_codecs
@pytest.mark.parametrize("extra", ["ignore", "forbid", "allow"])
@pytest.mark.parametrize(
    ("aliases", "data"),
    [
        ({"serialization_alias": "V"}, b'{"V":100}'),
        ({"validation_alias": "V"}, b'{"v":100}'),
        ({"validation_alias": AliasChoices("a", "b"), "serialization_alias": "c"}, b'{"c":100}'),
        ({"validation_alias": AliasPath("a", 1)}, b'{"v":100}'),
    ],
)
def test_reads_a_field_under_the_name_that_it_writes(codec, extra, aliases, data, caplog):
    model = model_of(int, Field(0, **aliases), extra=extra)
    value = model()
    value.v = 100
    assert codec(model).encode(value) == data
    assert (codec(model).decode(data), caplog.messages) == (value, [])


@both_codecs
@pytest.mark.parametrize(
    ("kind", "field", "value", "warning"),
    [
        (dict[str, SecretStr], ..., {"private": "private"}, "Box.v.* is a secret"),
        (str, Field("", exclude=True), "private", "Box.v will be read as another value"),
        (list[Tag], ..., [OwnedTag(name="a", owner="private")], "OwnedTag, but will be read as Tag"),
        (list[Any], ..., [date(2030, 1, 1)], "Box.v[] has the type date, but will be read as str"),
    ],
)
def test_warns_once_if_a_value_will_come_back_changed(codec, kind, field, value, warning, caplog):
    model = model_of(kind, field)
    data = b"".join(map(codec(model).encode, [model(v=value)] * 2))
    [text] = caplog.messages
    assert warning in text
    assert "private" not in text
    assert b':"private"' not in data


def test_reads_a_model_that_pydantic_builds_late():
    assert PydanticCodec(model_of(Decimal, defer_build=True)).decode(b'{"v":1.5}').v == Decimal("1.5")


def test_sends_a_message_that_only_another_type_can_read(caplog):
    model = model_of(int, Field(ge=0))
    assert PydanticCodec(model).encode(model.model_construct(v=-1)) == b'{"v":-1}'
    assert "can't read" in caplog.text


def test_a_field_for_other_readers_does_not_make_a_value_unreadable(caplog):
    model = model_of(Annotated[int, PlainSerializer(lambda v: f"{v} EUR")], Field(0, serialization_alias="shown"))
    assert PydanticCodec(model).decode(b'{"shown":"5 EUR"}').v == 0
    assert "alias" in caplog.text


@both_codecs
@pytest.mark.parametrize(
    ("kind", "data", "warning"),
    [
        (float, b"1234567890.123456789012", "rounded"),
        (Any, b'{"a":[-0.1234567890123456789012]}', "rounded"),
        (datetime, b'"2030-01-01T00:00:00.123456789Z"', "nanoseconds"),
    ],
)
def test_warns_once_if_it_reads_fewer_digits(codec, kind, data, warning, caplog):
    list(map(codec(kind).decode, [data] * 2))
    [text] = caplog.messages
    assert warning in text


@both_codecs
@pytest.mark.parametrize(
    ("kind", "value", "text"),
    [
        (set[str] | None, LETTERS, SORTED),
        (RootModel[frozenset[str]], LETTERS, SORTED),
        (dict[int, Sequence[set[str]]], {1: [LETTERS]}, f'{{"1":[{SORTED}]}}'),
        (Any, {"a": model_of(set[str])(v=LETTERS)}, f'{{"a":{{"v":{SORTED}}}}}'),
        # These have one order in all processes, and stored ids depend on it.
        (set[int], {8, 1}, "[8,1]"),
        (set[str] | list[str], ["b", "a"], '["b","a"]'),
        (Annotated[set[str], PlainSerializer(lambda v: sorted(v, reverse=True))], {"a", "b"}, '["b","a"]'),
    ],
)
def test_a_set_in_a_model_has_the_same_bytes_in_each_process(codec, kind, value, text):
    model = model_of(kind)
    assert codec(model).encode(model(v=value)).decode() == f'{{"v":{text}}}'


def test_sorting_a_set_changes_no_other_byte():
    rest = [1e-7, 1e21, -0.0, 2**70, 'é\x00\x7f"/\u2028', datetime(2030, 1, 1, tzinfo=UTC)]
    assert PydanticCodec(Any).encode([LETTERS, rest]) == pydantic.TypeAdapter(Any).dump_json([sorted(LETTERS), rest])


@both_codecs
def test_a_validator_that_fails_on_a_renamed_field_only_causes_a_warning(codec, caplog):
    model = model_of(Annotated[int, BeforeValidator(lambda text: text.strip("$"))], Field(0, validation_alias="price"))
    one = codec(model)
    assert one.decode(one.encode(model(price="$5"))).v == 0
    assert "alias" in caplog.text
    with pytest.raises(AttributeError):
        one.decode(b'{"price":5}')


@both_codecs
def test_bad_bytes_stay_a_value_error_after_a_lenient_read(codec):
    with pytest.raises(ValueError, match="missing"):
        codec(model_of(Annotated[str | None, BeforeValidator(lambda text: text.strip())])).decode(b"{}")
    with pytest.raises(ValueError, match="int"):
        codec(list[int]).decode(b'[1e-99999999999999999999,"a"]')


def test_a_used_pydantic_codec_can_go_to_another_process():
    codec = PydanticCodec(Annotated[int, BeforeValidator(abs)])  # Pydantic 2.8 can't pickle a model's adapter.
    data = codec.encode(5)
    assert pickle.loads(pickle.dumps(codec)).decode(data) == 5


@both_codecs
@pytest.mark.parametrize("text", ["9007199254740993.0", "-9.007199254740993E15", "1.23456789012345e+18"])
def test_an_int_of_a_model_is_exact_in_any_spelling(codec, text, caplog):
    model = pydantic.create_model("Model", n=(int | None, ...))
    assert codec(model).decode(f'{{"n":{text}}}'.encode()).n == Decimal(text)
    assert caplog.messages == []


@both_codecs
@pytest.mark.parametrize(
    ("kind", "fraction"), [(int, 5), (int | str, 0), (Annotated[int, BeforeValidator(lambda n: n)], 0)]
)
def test_warns_once_of_an_int_that_a_model_rounds(codec, kind, fraction, caplog):
    decode = codec(pydantic.create_model("Model", n=(kind, ...))).decode
    for _ in range(2):
        decode(b'{"n":9007199254740993.%d}' % fraction)
    [text] = caplog.messages
    assert "rounded" in text
