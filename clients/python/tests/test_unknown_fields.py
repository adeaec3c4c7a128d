import asyncio
import json
from dataclasses import dataclass, field
from typing import Annotated, Literal
from uuid import UUID, uuid4

import pydantic
import pytest
from typing_extensions import TypedDict

from seriatim import JsonCodec, PydanticCodec, SeriatimError, Step, Task
from seriatim.v1.message_pb2 import Effects
from seriatim.v1.work_pb2 import TASK_OUTCOME_DONE, TASK_OUTCOME_FAILED

both_codecs = pytest.mark.parametrize("codec", [JsonCodec, PydanticCodec])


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


@pytest.fixture
def steps(client):
    """Gives a function that makes steps of one subscription from stored states."""

    def subscribe(state, keeps=True):
        codecs = client.topic("t").subscription("s", state=state, keep_unknown_fields=keeps)._codecs
        return lambda text: Step(Task("g", [], state=text.encode()), codecs)

    return subscribe


def stored(step, state):
    step.set_state(state)
    return step._task.effects.state.decode()


@both_codecs
@pytest.mark.parametrize(
    ("kind", "before", "state", "after"),
    [
        (Card, r'{"a":[1.10,1e400,"\u00e9"],"limit":1}', Card(2), '{"limit":2,"a":[1.10,1e400,"é"]}'),
        (Notes, '{"text":"a","new":null}', {}, '{"new":null}'),
        (dict[str, Card], '{"a":{"limit":1,"x":1},"b":{"limit":1,"x":2}}', {"b": Card(2)}, '{"b":{"limit":2,"x":2}}'),
        (dict[str, Card | None], '{"a":{"limit":1,"x":1}}', {"a": None}, '{"a":null}'),
        (Post | Mail, '{"type":"mail","x":1}', {"type": "mail"}, '{"type":"mail","x":1}'),
        (Post | Mail, '{"type":"mail","x":1}', {"type": "post"}, '{"type":"post"}'),
        (Card | Account, '{"limit":1,"x":1}', Account(), '{"cards":{},"history":[]}'),
        (list[Card], '[{"limit":1,"x":1}]', [], "[]"),
    ],
)
def test_a_field_returns_only_to_its_own_object(steps, codec, kind, before, state, after, caplog):
    assert stored(steps(codec(kind))(before), state) == after
    assert caplog.messages == []


@both_codecs
def test_finds_a_key_in_another_spelling(steps, codec):
    key, card = str(UUID(int=10)), {"limit": 1, "x": 1}
    step = steps(codec(dict[UUID, Card]))(json.dumps({key.upper(): card}))
    assert json.loads(stored(step, step.state)) == {key: card}


@pytest.mark.parametrize(
    ("keeps", "paths"), [(True, ["state.history[].y"]), (False, ["state.cards.*.x", "state.history[].y"])]
)
def test_warns_once_of_lost_fields_without_values_or_keys(steps, keeps, paths, caplog):
    step_of = steps(Account, keeps)
    for _ in range(2):
        step = step_of('{"cards":{"private":{"limit":1,"x":"private"}},"history":[{"limit":1,"y":2}]}')
        after = stored(step, step.state)
        assert ('"x"' in after, '"y"' in after) == (keeps, False)
    [text] = caplog.messages
    assert str(paths) in text
    assert "keep_unknown_fields" in text
    assert "private" not in text


@pytest.mark.parametrize("keeps", [True, False])
@pytest.mark.parametrize("forget", [lambda step: step.replace_state(Card(2)), lambda step: step.set_state(None)])
def test_replacing_or_removing_a_state_keeps_nothing(steps, keeps, forget, caplog):
    step = steps(Card, keeps)('{"limit":1,"x":1}')
    forget(step)
    assert b"x" not in step._task.effects.state
    assert (stored(step, Card(3)), caplog.messages) == ('{"limit":3}', [])


def test_an_alias_or_an_allowed_extra_is_not_unknown(steps):
    class Renamed(pydantic.BaseModel):
        cents: int = pydantic.Field(validation_alias=pydantic.AliasChoices("old", "cents"))

    class Open(pydantic.BaseModel, extra="allow"):
        pass

    assert stored(steps(Renamed)('{"old":1,"x":1}'), Renamed(cents=2)) == '{"cents":2,"x":1}'
    assert stored(steps(Open)('{"x":1}'), Open()) == "{}"


@pytest.mark.parametrize("style", ["def", "async def", "awaitable"])
@pytest.mark.parametrize(("codec", "name"), [(PydanticCodec, "cents"), (PydanticCodec, "Cents"), (JsonCodec, "Cents")])
def test_a_step_fails_only_if_its_final_state_is_unreadable(node, client, start, codec, name, style):
    class Balance(pydantic.BaseModel):
        cents: int = pydantic.Field(0, ge=0, serialization_alias=name)

    def book(step):
        step.set_state(Balance.model_construct(cents=-400))
        assert step.state.cents == -400
        step.state.cents = 1  # It counts only if the step stores it.
        if step.group == "replace":
            step.replace_state(step.state)
        elif step.group != "leave":
            step.set_state(step.state if step.group == "set" else None)

    async def book_later(step):
        await asyncio.sleep(0)
        book(step)

    handler = {"def": book, "async def": book_later, "awaitable": lambda step: book_later(step)}[style]
    worker = client.topic("t").subscription("s", state=codec(Balance), keep_unknown_fields=True).worker(handler)
    start(lambda: worker.run() if style == "def" else asyncio.run(worker.run_async()))
    stream = node.stream()
    ends = {
        "leave": (TASK_OUTCOME_FAILED, Effects()),
        "set": (TASK_OUTCOME_DONE, Effects(state=b'{"%s":1,"x":1}' % name.encode())),
        "replace": (TASK_OUTCOME_DONE, Effects(state=b'{"%s":1}' % name.encode())),
        "clear": (TASK_OUTCOME_DONE, Effects(clears_state=True)),
    }
    for number, (group, end) in enumerate(ends.items(), 1):
        stream.give(number, group, b"", state=b'{"cents":100,"x":1}')
        result = stream.result()
        assert (result.outcome, result.effects) == end
        assert ("greater_than_equal" in result.reason) == (group == "leave")


def test_the_json_codec_refuses_a_state_that_does_not_fit_at_once(steps):
    class Balance(pydantic.BaseModel):
        cents: int = pydantic.Field(0, ge=0)

    step = steps(JsonCodec(Balance), keeps=False)('{"cents":100}')
    step.state.cents -= 500
    with pytest.raises(ValueError, match="greater_than_equal"):
        step.set_state(step.state)
    assert step._task.effects.state == b""


def test_a_codec_with_its_own_bytes_works_only_without_the_option(steps):
    class Reversed(JsonCodec):
        def encode(self, value):
            return super().encode(value)[::-1]

    assert stored(steps(Reversed(int), keeps=False)(""), 12) == "21"
    with pytest.raises(SeriatimError, match="keep_unknown_fields"):
        steps(Reversed(int))


@both_codecs
def test_stores_the_default_of_a_renamed_field_that_breaks_its_constraint(steps, codec):
    class Order(pydantic.BaseModel):
        note: str = pydantic.Field("", min_length=1, serialization_alias="Note")

    step = steps(codec(Order))('{"Note":""}')
    assert stored(step, step.state) == '{"Note":""}'


@both_codecs
@pytest.mark.parametrize(("keeps", "limit"), [(True, b"1"), (False, b'"broken"')])
def test_a_correction_warns_once_of_the_fields_that_it_drops(node, client, codec, keeps, limit, caplog):
    ledger = client.topic("t").subscription("s", state=codec(Account), keep_unknown_fields=keeps)
    for _ in range(2):
        node.states["g"] = b'{"cards":{"private":{"limit":%s,"x":"private"}},"y":1}' % limit
        ledger.set_state("g", Account({"private": Card(2)}))
        assert node.states["g"] == b'{"cards":{"private":{"limit":2}},"history":[]}'
    [text] = caplog.messages
    assert "['state.cards.*.x', 'state.y']" in text
    assert "private" not in text


def test_a_correction_is_silent_unless_it_is_known_to_drop_a_field(node, client, caplog):
    ledger = client.topic("t").subscription("s", state=Card)
    for before in (b'{"limit":1}', b'{"x":', b"", "RECORDS_DAMAGED"):
        node.states["g"] = before
        ledger.set_state("g", Card(2))
        assert node.states["g"] == b'{"limit":2}'
    node.states["g"] = b'{"limit":1,"x":1}'
    with pytest.raises(SeriatimError, match="HEAD_CHANGED"):
        ledger.set_state("g", Card(2), head_sequence=7)
    ledger.set_state("g", None)
    assert (node.states["g"], caplog.messages) == (b"", [])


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
def test_a_field_that_a_validator_has_consumed_does_not_undo_the_step(steps, codec, name, amount, caplog):
    step = steps(codec(dict[str, Price]))(f'{{"private":{{"a":1.10,"{name}":{amount},"z":2}}}}')
    step.state["private"].cents += 5
    assert stored(step, step.state) == '{"private":{"cents":105,"a":1.10,"z":2}}'
    [text] = caplog.messages
    assert f"['state.*.{name}']" in text


@both_codecs
def test_a_field_that_differs_at_each_read_costs_no_unknown_field(steps, codec):
    class Traced(Price):
        trace: UUID = pydantic.Field(default_factory=uuid4, exclude=True)

    step = steps(codec(Traced))('{"euros":1,"x":1}')
    step.state.cents += 5
    assert stored(step, step.state) == '{"cents":105,"x":1}'


class Vector:
    def __init__(self, items):
        self.items = items

    def __eq__(self, other):
        raise ValueError("the truth value of an array is ambiguous")


StoredVector = Annotated[list[int], pydantic.AfterValidator(Vector), pydantic.PlainSerializer(lambda one: one.items)]


@both_codecs
def test_a_consumed_field_does_not_undo_a_step_whose_state_cannot_be_compared(steps, codec, caplog):
    class Track(pydantic.BaseModel):
        points: StoredVector

        @pydantic.model_validator(mode="before")
        @classmethod
        def migrate(cls, data):
            return {"points": [data["point"]]} if "point" in data else data

    step = steps(codec(Track))('{"point":1,"x":1}')
    step.state.points.items.append(2)
    assert stored(step, step.state) == '{"points":[1,2],"x":1}'
    [text] = caplog.messages
    assert "['state.point']" in text


@both_codecs
def test_warns_of_a_secret_beside_a_field_that_cannot_be_compared(codec, caplog):
    class Hook(pydantic.BaseModel):
        points: StoredVector
        key: pydantic.SecretStr

    codec(Hook).encode(Hook(points=[1], key="made-up"))
    [text] = caplog.messages
    assert "key is a secret" in text


@both_codecs
def test_stores_an_aliased_field_whose_validator_reads_only_another_form(steps, codec, caplog):
    class Report(pydantic.BaseModel):
        count: int
        tags: Annotated[list[str], pydantic.BeforeValidator(str.split)] = pydantic.Field([], validation_alias="line")

    step_of = steps(codec(Report), keeps=False)
    text = stored(step_of(""), Report(count=1, line="a b"))
    assert text == '{"count":1,"tags":["a","b"]}'
    assert step_of(text).state.count == 1
    assert "alias" in caplog.text


@both_codecs
def test_the_validator_of_another_field_does_not_excuse_an_unreadable_state(steps, codec):
    class Balance(pydantic.BaseModel):
        owner: Annotated[str, pydantic.BeforeValidator(lambda text: text.strip())]
        cents: int = pydantic.Field(0, ge=0, serialization_alias="amount")

    step = steps(codec(Balance))("")
    step.set_state(Balance.model_construct(owner="ann", cents=-400))
    assert step._task._state_fault
