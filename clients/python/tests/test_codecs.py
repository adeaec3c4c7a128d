from dataclasses import dataclass, field
from datetime import UTC, date, datetime
from decimal import Decimal
from enum import Enum
from typing import Any, Literal, NotRequired, TypedDict
from uuid import UUID

import pydantic
import pytest

from seriatim import JsonCodec, PydanticCodec
from seriatim._codecs import codec_for


class Color(Enum):
    RED = "red"


class Model(pydantic.BaseModel, strict=True):
    when: datetime
    user_id: int = pydantic.Field(alias="userId")


class Extras(TypedDict):
    size: float
    note: NotRequired[str]


@dataclass
class Tree:
    name: str
    children: list["Tree"] = field(default_factory=list)


@dataclass
class Opened:
    kind: Literal["opened"] = "opened"


@dataclass
class Closed:
    kind: Literal["closed"] = "closed"


NOW = datetime(2030, 1, 1, tzinfo=UTC)


@pytest.mark.parametrize(
    ("kind", "value"),
    [
        (bytes, b"\xff"),
        (str, "é"),
        (Any, {"a": [1, None]}),
        (Tree, Tree("a", [Tree("b")])),
        (Opened | Closed, Closed()),
        (Extras, {"size": 1.5}),
        (Model, Model(when=NOW, userId=1)),
        (dict[str, Model | None], {"a": Model(when=NOW, userId=1), "b": None}),
        (tuple[Color, datetime, date, Decimal, UUID], (Color.RED, NOW, NOW.date(), Decimal("1.10"), UUID(int=1))),
        (set[int], {1, 2}),
        (PydanticCodec(dict[int, Tree]), {1: Tree("a")}),
    ],
)
def test_a_value_comes_back_as_it_was(kind, value):
    codec = codec_for(kind)
    assert codec.decode(codec.encode(value)) == value


@pytest.mark.parametrize(
    ("kind", "data", "text"),
    [
        (Tree, b'{"name":"a","children":[{"name":1}]}', "Tree.children: Tree.name: expected str, not int"),
        (Tree, b"[]", "expected Tree, not list"),
        (int, b"true", "expected int"),
        (Opened | Closed, b'{"kind":"other"}', "no member"),
        (tuple[int, int], b"[1]", "shorter"),
        (Decimal, b'"x"', "valid Decimal"),
        (Model, b"{}", "userId"),
    ],
)
def test_says_what_does_not_fit(kind, data, text):
    with pytest.raises(ValueError, match=text):
        codec_for(kind).decode(data)


def test_ignores_the_fields_of_a_later_version():
    assert JsonCodec(Tree).decode(b'{"name":"a","height":3}') == Tree("a")


@pytest.mark.parametrize(
    ("kind", "value"), [(Tree, Opened()), (float, float("nan")), (Any, {1: 2}), (str, b"a"), (bytes, 5), (Model, 5)]
)
def test_a_wrong_value_fails_at_the_sender(kind, value):
    with pytest.raises((TypeError, ValueError)):
        codec_for(kind).encode(value)


def test_refuses_a_value_that_would_come_back_as_another_class():
    @dataclass
    class Named:
        name: str

    with pytest.raises(TypeError, match="Tree would be read as Named"):
        JsonCodec(Named | Tree).encode(Tree("a"))


def test_refuses_a_type_that_it_does_not_know():
    with pytest.raises(TypeError, match="PydanticCodec"):
        JsonCodec(complex)


def test_keeps_a_field_that_the_constructor_does_not_take():
    @dataclass(frozen=True)
    class Sum:
        total: int = field(init=False, default=0)

    assert JsonCodec(Sum).decode(b'{"total":3}').total == 3


def test_refuses_an_ambiguous_union_inside_a_value():
    @dataclass
    class Named:
        name: str

    with pytest.raises(TypeError, match="Tree would be read as Named"):
        JsonCodec(dict[str, list[Named | Tree]]).encode({"a": [Tree("a")]})


def test_a_set_has_the_same_bytes_in_each_process():
    assert JsonCodec(set[str]).encode(set("fedcba")) == b'["a","b","c","d","e","f"]'


@pytest.mark.parametrize("kind", [Model, Model | None])
def test_an_error_of_pydantic_quotes_no_value(kind):
    with pytest.raises(ValueError, match="userId") as caught:
        codec_for(kind).decode(b'{"userId":"secret"}')
    assert "secret" not in f"{caught.value} {caught.value.__context__}"


def test_an_error_of_pydantics_serializer_quotes_no_value():
    with pytest.raises(ValueError, match="Expected `int`") as caught:
        codec_for(Model).encode(Model.model_construct(when=NOW, userId="secret"))
    assert "secret" not in str(caught.value)
