import json
from dataclasses import dataclass, field
from typing import Literal
from uuid import UUID

import pydantic
import pytest
from typing_extensions import TypedDict

from seriatim import JsonCodec, PydanticCodec, SeriatimError, Step, Task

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


@both_codecs
@pytest.mark.parametrize("alias", [None, "Cents"])
def test_a_step_cannot_store_what_the_next_one_could_not_read(steps, codec, alias):
    class Balance(pydantic.BaseModel):
        cents: int = pydantic.Field(0, ge=0, serialization_alias=alias)

    step = steps(codec(Balance), keeps=False)('{"cents":100}')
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
