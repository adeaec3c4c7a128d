"""Steps and corrections on a real node keep the fields that their type does not declare."""

import functools
import json
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Annotated, Literal
from uuid import UUID, uuid4

import pydantic
import pytest
from stored_states import Ledger, Outcome
from typing_extensions import TypedDict

from seriatim import JsonCodec, PydanticCodec, SeriatimError

both_codecs = pytest.mark.parametrize("codec", [JsonCodec, PydanticCodec])
all_styles = pytest.mark.parametrize("style", ["def", "async def", "awaitable"])


@dataclass
class Card:
    limit: int


class Post(TypedDict):
    type: Literal["post"]


class Mail(TypedDict):
    type: Literal["mail"]


class Notes(TypedDict, total=False):
    text: str


@dataclass
class Account:
    cards: dict[str, Card] = field(default_factory=dict)
    history: list[Card] = field(default_factory=list)


@dataclass
class Line:
    id: str
    count: int


@pytest.fixture
def ledger(broker):
    return functools.partial(Ledger, broker)


def setting(state):
    return lambda step: step.set_state(state)


def kept(state):
    return Outcome(state, "")


@both_codecs
@pytest.mark.parametrize(
    ("kind", "before", "state", "after"),
    [
        (Card, r'{"a":[1.10,1e400,"\u00e9"],"limit":1}', Card(2), r'{"limit":2,"a":[1.10,1e400,"\u00e9"]}'),
        (Notes, '{"text":"a","new":null}', {}, '{"new":null}'),
        (dict[str, Card], '{"a":{"limit":1,"x":1},"b":{"limit":1,"x":2}}', {"b": Card(2)}, '{"b":{"limit":2,"x":2}}'),
        (dict[str, Card | None], '{"a":{"limit":1,"x":1}}', {"a": None}, '{"a":null}'),
        (Post | Mail, '{"type":"mail","x":1}', {"type": "mail"}, '{"type":"mail","x":1}'),
        (Post | Mail, '{"type":"mail","x":1}', {"type": "post"}, '{"type":"post","x":1}'),
        (Card | Account, '{"limit":1,"x":1}', Account(), '{"cards":{},"history":[],"x":1}'),
        (list[Card], '[{"limit":1,"x":1}]', [], "[]"),
    ],
)
def test_a_field_returns_only_to_its_own_object(ledger, codec, kind, before, state, after, caplog):
    assert ledger(codec(kind), before).run(setting(state)) == kept(after)
    assert caplog.messages == []


@both_codecs
@pytest.mark.parametrize(
    ("limits", "marks"), [([1, 2, 3, 4], "abc-"), ([1, 9, 3], "abc"), ([1, 3], "ac"), ([3, 1, 2], "cab")]
)
def test_the_records_of_a_list_keep_their_fields(ledger, codec, limits, marks):
    cards = ledger(codec(list[Card]), '[{"limit":1,"x":"a"},{"limit":2,"x":"b"},{"limit":3,"x":"c"}]')
    after = json.loads(cards.run(setting(list(map(Card, limits)))).state)
    assert [(one["limit"], one.get("x", "-")) for one in after] == list(zip(limits, marks, strict=True))


@both_codecs
def test_records_with_ids_can_move_and_change_at_once(ledger, codec):
    lines = ledger(codec(list[Line]), '[{"id":"a","count":1,"x":1},{"id":"b","count":2,"x":2}]')
    after = lines.run(setting([Line("c", 1), Line("b", 8), Line("a", 9)]))
    assert after == kept('[{"id":"c","count":1},{"id":"b","count":8,"x":2},{"id":"a","count":9,"x":1}]')


@all_styles
def test_an_unclear_merge_fails_the_step_with_the_path(ledger, style):
    before = '{"history":[{"limit":1,"x":"private"},{"limit":2,"x":2},{"limit":3,"x":3}]}'
    after = ledger(Account, before).run(setting(Account(history=[Card(8), Card(9)])), style=style)
    assert after.state == before
    assert "INVALID_MESSAGE" in after.failure
    assert "history[0].x" in after.failure
    assert "private" not in after.failure


@all_styles
def test_each_step_of_a_task_gets_the_merged_state(ledger, style):
    after = ledger(Account, '{"x":1,"history":[{"limit":7,"y":2}]}').change(
        lambda account: account.history.append(Card(len(account.history))), count=50, style=style
    )
    history = [{"limit": 7, "y": 2}, *({"limit": number + 1} for number in range(50))]
    assert json.loads(after.state) == {"cards": {}, "history": history, "x": 1}


@both_codecs
def test_finds_a_key_in_another_spelling(ledger, codec):
    key = str(UUID(int=10))
    cards = ledger(codec(dict[UUID, Card]), json.dumps({key.upper(): {"limit": 1, "x": 1}}))
    after = cards.run(setting({UUID(key): Card(2)}))
    assert json.loads(after.state.lower()) == {key: {"limit": 2, "x": 1}}
    assert after.state.lower().count(key) == 1


@pytest.mark.parametrize("forget", [lambda step: step.replace_state(Card(2)), lambda step: step.set_state(None)])
def test_replacing_or_removing_a_state_keeps_nothing(ledger, forget):
    after = ledger(Card, '{"limit":1,"x":1}').run(lambda step: [forget(step), step.set_state(Card(3))])
    assert after == kept('{"limit":3}')


def test_an_alias_or_an_allowed_extra_is_not_unknown(ledger):
    class Renamed(pydantic.BaseModel):
        cents: int = pydantic.Field(validation_alias=pydantic.AliasChoices("old", "cents"))

    class Open(pydantic.BaseModel, extra="allow"):
        pass

    assert ledger(Renamed, '{"old":1,"x":1}').run(setting(Renamed(cents=2))) == kept('{"cents":2,"x":1}')
    assert ledger(Open, '{"x": 1}').run(setting(Open())) == kept("{}")


@all_styles
@pytest.mark.parametrize(("codec", "name"), [(PydanticCodec, "cents"), (PydanticCodec, "Cents"), (JsonCodec, "Cents")])
def test_a_step_fails_only_if_its_final_state_is_unreadable(ledger, codec, name, style):
    class Balance(pydantic.BaseModel):
        cents: int = pydantic.Field(0, ge=0, serialization_alias=name)

    def book(end, step):
        step.set_state(Balance.model_construct(cents=-400))
        assert step.state.cents == -400
        step.state.cents = 1  # It counts only if the step stores it.
        end(step)

    before = f'{{"{name}":100,"x":1}}'
    ends = {
        f'{{"{name}":1,"x":1}}': lambda step: step.set_state(step.state),
        f'{{"{name}":1}}': lambda step: step.replace_state(step.state),
        "": setting(None),
        before: lambda step: None,
    }
    balances = ledger(codec(Balance), "")
    for state, end in ends.items():
        balances.store(before)
        after = balances.run(functools.partial(book, end), style=style)
        assert (after.state, "greater_than_equal" in after.failure) == (state, state == before)


def test_the_json_codec_refuses_a_state_that_does_not_fit_at_once(ledger):
    class Balance(pydantic.BaseModel):
        cents: int = pydantic.Field(0, ge=0)

    def book(step):
        step.state.cents -= 500
        with pytest.raises(ValueError, match="greater_than_equal"):
            step.set_state(step.state)

    assert ledger(JsonCodec(Balance), '{"cents":100}').run(book) == kept('{"cents":100}')


def test_a_codec_of_the_application_keeps_fields_if_it_writes_json(ledger):
    class Indented:
        def encode(self, card):
            return json.dumps({"limit": card.limit}, indent=1).encode()

        def decode(self, data):
            return Card(json.loads(data)["limit"])

    class Marked(JsonCodec):
        def encode(self, value):
            return b"{" + super().encode(value)

        def decode(self, data):
            return super().decode(data[1:])

    assert json.loads(ledger(Indented(), '{"limit":1,"x":1}').run(setting(Card(2))).state) == {"limit": 2, "x": 1}
    assert ledger(Marked(Card), '{{"limit":1,"x":1}').run(setting(Card(2))) == kept('{{"limit":2}')


def test_a_codec_with_a_nonce_keeps_fields_and_stores_nothing_unasked(ledger):
    class Sealed:
        def encode(self, limit):
            return json.dumps({"limit": limit, "nonce": str(uuid4())}).encode()

        def decode(self, data):
            return json.loads(data)["limit"]

    limits = ledger(Sealed(), before := '{"limit":1,"nonce":"a","x":1}')
    assert limits.run(lambda step: None) == kept(before)
    after = json.loads(limits.run(setting(2)).state)
    assert (after["limit"], after["x"]) == (2, 1)
    assert after["nonce"] != "a"


@both_codecs
def test_stores_the_default_of_a_renamed_field_that_breaks_its_constraint(ledger, codec):
    class Order(pydantic.BaseModel):
        note: str = pydantic.Field("", min_length=1, serialization_alias="Note")

    assert ledger(codec(Order), '{"Note":"","x":1}').change(id) == kept('{"Note":"","x":1}')


@both_codecs
def test_a_step_that_only_reads_stores_a_generated_default_and_no_other(ledger, codec):
    @dataclass
    class Tagged:
        tag: UUID = field(default_factory=uuid4)

    seen = []
    after = ledger(codec(Tagged), '{"x":1}').run(lambda step: seen.append(step.state.tag), count=3)
    assert after == kept(f'{{"tag":"{seen[0]}","x":1}}')
    assert seen == [seen[0]] * 3
    assert ledger(codec(Account), '{"x": 1}').run(lambda step: None) == kept('{"x": 1}')


@both_codecs
def test_no_step_stores_a_secret_as_asterisks(ledger, codec):
    class Hook(pydantic.BaseModel):
        key: pydantic.SecretStr
        tag: UUID = pydantic.Field(default_factory=uuid4)

    for handler in (lambda step: step.set_state(step.state), lambda step: None):
        after = ledger(codec(Hook), '{"key":"made-up"}').run(handler)
        assert after.state == '{"key":"made-up"}'
        assert "Hook.key is a secret" in after.failure


def test_a_state_that_the_type_would_round_parks_its_group(ledger):
    after = ledger(dict[str, float], before := '{"rate":0.1234567890123456789012}').change(id)
    assert after.state == before
    assert "value.rate has more digits" in after.failure


@both_codecs
@pytest.mark.parametrize(
    ("before", "after"),
    [
        ('{"cards":{"a":{"limit":1,"x":1}},"y":1}', '{"cards":{"a":{"limit":2,"x":1}},"history":[],"y":1}'),
        *((text, '{"cards":{"a":{"limit":2}},"history":[]}') for text in ('{"cards":"broken","y":1}', '{"x":', "")),
    ],
)
def test_a_correction_keeps_fields_unless_it_repairs_the_state(ledger, codec, before, after):
    accounts = ledger(codec(Account), before)
    accounts.steps.set_state("g", Account({"a": Card(2)}))
    assert accounts.stored() == after
    accounts.steps.set_state("g", None)
    assert accounts.stored() == ""


def test_an_unclear_correction_changes_nothing(ledger):
    cards = ledger(list[Card], before := '[{"limit":1,"x":1},{"limit":2,"x":2},{"limit":3,"x":3}]')
    with pytest.raises(SeriatimError, match=r"INVALID_MESSAGE.*\[0\]\.x"):
        cards.steps.set_state("g", [Card(8), Card(9)])
    assert cards.stored() == before


class Price(pydantic.BaseModel):
    cents: int

    @pydantic.model_validator(mode="before")
    @classmethod
    def migrate(cls, data):
        if "dimes" in data:
            return dict(cents=data.pop("dimes") * 10, **data)  # It raises if both are there.
        return {"cents": data["euros"] * 100} if "euros" in data else data


@both_codecs
@pytest.mark.parametrize(("name", "amount"), [("euros", 1), ("dimes", 10)])
def test_a_field_that_a_validator_has_consumed_does_not_undo_the_step(ledger, codec, name, amount):
    def add(prices):
        prices["tea"].cents += 5

    prices = ledger(codec(dict[str, Price]), f'{{"tea":{{"a":1.10,"{name}":{amount},"z":2}}}}')
    assert prices.change(add) == kept('{"tea":{"cents":105,"a":1.10,"z":2}}')


@both_codecs
def test_a_private_attribute_that_differs_at_each_read_costs_no_unknown_field(ledger, codec):
    class Traced(Price):
        _trace: UUID = pydantic.PrivateAttr(default_factory=uuid4)

    assert ledger(codec(Traced), '{"euros":1,"x":1}').run(setting(Traced(cents=105))) == kept('{"cents":105,"x":1}')


class Vector:
    def __init__(self, items):
        self.items = items

    def __eq__(self, other):
        raise ValueError("the truth value of an array is ambiguous")


StoredVector = Annotated[list[int], pydantic.AfterValidator(Vector), pydantic.PlainSerializer(lambda one: one.items)]


@both_codecs
def test_a_consumed_field_does_not_undo_a_step_whose_state_cannot_be_compared(ledger, codec):
    class Track(pydantic.BaseModel):
        points: StoredVector

        @pydantic.model_validator(mode="before")
        @classmethod
        def migrate(cls, data):
            return {"points": [data["point"]]} if "point" in data else data

    tracks = ledger(codec(Track), '{"point":1,"x":1}')
    assert tracks.change(lambda track: track.points.items.append(2)) == kept('{"points":[1,2],"x":1}')


@both_codecs
def test_refuses_a_secret_beside_a_field_that_cannot_be_compared(codec):
    class Hook(pydantic.BaseModel):
        points: StoredVector
        key: pydantic.SecretStr

    with pytest.raises(ValueError, match="key is a secret"):
        codec(Hook).encode(Hook(points=[1], key="made-up"))


@both_codecs
def test_refuses_an_aliased_field_whose_validator_reads_only_another_form(ledger, codec):
    class Report(pydantic.BaseModel):
        tags: Annotated[list[str], pydantic.BeforeValidator(str.split)] = pydantic.Field([], validation_alias="line")

    after = ledger(codec(Report), "").run(setting(Report(line="a b")))
    assert after.state == ""
    assert "it must accept tags" in after.failure


def test_the_handler_gets_the_items_of_an_iterable(ledger):
    class Batch(pydantic.BaseModel):
        items: Iterable[int]

    batches = ledger(Batch, '{"items":[1,2],"x":1}')
    after = batches.run(lambda step: step.set_state(Batch(items=[*step.state.items, 3])))
    assert after == kept('{"items":[1,2,3],"x":1}')
