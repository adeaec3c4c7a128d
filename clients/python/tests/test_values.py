"""A value comes back equal, or the codec fails with its path."""

import math
import pickle
import re
import threading
from collections import Counter, OrderedDict, deque
from collections.abc import Sequence, Set as AbstractSet
from dataclasses import dataclass, field as dataclass_field, make_dataclass
from datetime import date, datetime, time, timedelta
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
        (int | None, '"-9007199254740993"', -9007199254740993),
        (list[Annotated[int, Field(strict=True)]], '["5"]', [5]),
        (int | str, '"5"', "5"),
        (datetime, '"2030-01-01T00:00:00.123456000"', datetime(2030, 1, 1, 0, 0, 0, 123456)),
        (int, "1e+21", 10**21),
        (Decimal, "5", Decimal(5)),
        (Decimal | None, "-100.50", Decimal("-100.50")),
        (list[Decimal], "[1234567890.123456789012]", [Decimal("1234567890.123456789012")]),
        (Point, "[1,2.50]", Point(1, Decimal("2.50"))),
        (float, "0.10000000000000001", 0.1),
        (float, "1.23456789012345677E18", 1.2345678901234568e18),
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
    ("kind", "field", "value", "text"),
    [
        (dict[str, SecretStr], ..., {"key": "private"}, "Box.v.key is a secret"),
        (str, Field("", exclude=True), "private", "Box.v would be read as another value"),
        (list[Tag], ..., [OwnedTag(name="a", owner="private")], "Box.v[0]: a OwnedTag would be read as Tag"),
        (list[Any], ..., [1, date(2030, 1, 1)], "Box.v[1]: a date would be read as str"),
        (Annotated[int, pydantic.AfterValidator(lambda v: v * 2)], ..., 1, "Box.v would be read as another value"),
        (list[str], ..., ["private\ud800"], "Box.v[0] is not valid Unicode"),
        (float, ..., math.nan, "Box.v is NaN or infinite"),
        (float | None, ..., math.inf, "Box.v is NaN or infinite"),
        (Any, ..., {"a": [math.nan]}, "Box.v.a[0] is NaN or infinite"),
    ],
)
def test_refuses_a_value_that_would_come_back_changed(codec, kind, field, value, text):
    model = model_of(kind, field)
    with pytest.raises((TypeError, ValueError), match=re.escape(text)) as caught:
        codec(model).encode(model(v=value))
    assert "private" not in str(caught.value)


@both_codecs
def test_writes_a_secret_that_has_a_serializer(codec):
    model = model_of(Annotated[SecretStr, PlainSerializer(SecretStr.get_secret_value)])
    assert codec(model).encode(model(v="made-up")) == b'{"v":"made-up"}'


@both_codecs
def test_refuses_a_changed_private_attribute(codec):
    class Member(BaseModel):
        _lock = pydantic.PrivateAttr(default_factory=threading.Lock)
        _has_bonus = False

    member = Member()
    assert codec(Member).encode(member) == b"{}"
    member._has_bonus = True
    with pytest.raises(ValueError, match=r"Member\._has_bonus is private"):
        codec(Member).encode(member)


@both_codecs
def test_the_equality_of_a_class_hides_no_change(codec):
    class User(BaseModel):
        key: SecretStr

        def __eq__(self, other):
            return True

    @dataclass
    class Visit:
        day: Any = dataclass_field(compare=False)

    with pytest.raises(ValueError, match=r"User\.key is a secret"):
        codec(User).encode(User(key="made-up"))
    with pytest.raises(TypeError, match=r"Visit\.day"):
        codec(Visit).encode(Visit(date(2030, 1, 1)))


@pytest.mark.parametrize(
    ("kind", "value", "text"),
    [(Noted, {"other": 1}, "Noted.other would be lost"), (Any, {"a": [1j]}, ".a[0]: JSON can't hold")],
)
def test_names_what_the_type_has_no_place_for(kind, value, text):
    with pytest.raises(TypeError, match=re.escape(text)):
        JsonCodec(kind).encode(value)


def test_reads_a_model_that_pydantic_builds_late():
    assert PydanticCodec(model_of(Decimal, defer_build=True)).decode(b'{"v":1.5}').v == Decimal("1.5")


def test_refuses_a_message_that_its_type_cannot_read():
    model = model_of(int, Field(ge=0))
    with pytest.raises(ValueError, match=r"Box\.v: greater_than_equal"):
        PydanticCodec(model).encode(model.model_construct(v=-1))


def test_does_not_replace_an_unreadable_renamed_field_by_its_default():
    model = model_of(Annotated[int, PlainSerializer(lambda v: f"{v} EUR")], Field(0, serialization_alias="shown"))
    with pytest.raises(ValueError, match=r"Box\.v: int_parsing"):
        PydanticCodec(model).decode(b'{"shown":"5 EUR"}')


@both_codecs
@pytest.mark.parametrize(
    ("kind", "text", "problem"),
    [
        (float, b"1234567890.123456789012", "Box.v has more digits"),
        (float, b"1e400", "Box.v has more digits"),
        (float, b"1e-400", "Box.v has more digits"),
        (float, b"9007199254740993", "Box.v has more digits"),
        (float, b'"1234567890123456789"', "Box.v has more digits"),
        (Any, b'{"a":[0.5,-0.1234567890123456789012]}', "Box.v.a[1] has more digits"),
        (set[float], b"[3.5,0.1000000000000000000001,1.5]", "Box.v[1] has more digits"),
        (int, b"9007199254740993.5", "Box.v would be rounded"),
        (int | str, b"9007199254740993.0", "Box.v would be rounded"),
        (Annotated[int, BeforeValidator(lambda n: n)], b"1.23456789012345e+18", "Box.v would be rounded"),
        (Decimal | str, b"1234567890.123456789012", "Box.v would be rounded"),
        (datetime, b'"2030-01-01T00:00:00.123456789Z"', "Box.v has nanoseconds"),
        (list[time], b'["00:00:00.000000001"]', "Box.v[0] has nanoseconds"),
        (timedelta, b'"PT1.123456789S"', "Box.v has nanoseconds"),
        (list[str], b'["a","\xff"]', "Box.v[1] is not valid Unicode"),
    ],
)
@pytest.mark.parametrize("name", ["v", "alias"])
def test_refuses_what_it_would_read_as_another_value(codec, kind, text, problem, name):
    with pytest.raises(ValueError, match=re.escape(problem.replace("Box.v", f"Box.{name}"))):
        codec(model_of(kind, Field(alias=name))).decode(b'{"%s":%s}' % (name.encode(), text))


@both_codecs
@pytest.mark.parametrize("name", ["v", "alias"])
@pytest.mark.parametrize(
    ("kind", "text", "longer"),
    [(float, "0.1", "0.1000000000000000000001"), (time, '"09:00:00"', '"09:00:00.000000001"')],
)
def test_the_digits_of_a_dropped_field_do_not_count(codec, kind, text, longer, name):
    one = codec(model_of(kind, Field(alias=name)))
    assert one.decode(f'{{"{name}":{text},"x":{longer}}}'.encode()) == one.decode(f'{{"{name}":{text}}}'.encode())


@both_codecs
def test_a_dropped_field_does_not_excuse_a_rounded_one(codec):
    with pytest.raises(ValueError, match=r"Box\.v has more digits"):
        codec(make_dataclass("Box", [("v", float)])).decode(b'{"v":0.1000000000000000000001,"x":0.1}')


@both_codecs
@pytest.mark.parametrize(
    ("kind", "value", "text"),
    [
        (set[str] | None, LETTERS, SORTED),
        (RootModel[frozenset[str]], LETTERS, SORTED),
        (dict[int, Sequence[set[str]]], {1: [LETTERS]}, f'{{"1":[{SORTED}]}}'),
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
    rest = [1e-7, 1e21, -0.0, 2**70, 'é\x00\x7f"/\u2028']
    codec = PydanticCodec(tuple[set[str], list[int | float | str]])
    assert codec.encode((LETTERS, rest)) == pydantic.TypeAdapter(Any).dump_json([sorted(LETTERS), rest])


@both_codecs
def test_a_validator_that_fails_on_a_renamed_field_refuses_the_value(codec):
    model = model_of(Annotated[int, BeforeValidator(lambda text: text.strip("$"))], Field(0, validation_alias="price"))
    one = codec(model)
    with pytest.raises(ValueError, match="AttributeError; it must accept v as"):
        one.encode(model(price="$5"))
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
