"""Gives each public call an unknown option, an unreadable value and an empty name."""

import asyncio
import dataclasses
import inspect
import typing
from collections.abc import AsyncIterator, Iterator
from datetime import UTC, datetime, timedelta

import pytest

import seriatim
from seriatim import (
    AsyncClient,
    Client,
    InvalidArgumentError,
    Postpone,
    Producer,
    Reader,
    Receipt,
    SeriatimError,
    Step,
    Task,
    Timer,
    Worker,
    admin,
)
from seriatim._reading.feed import Feed
from seriatim._transport.link import Link
from seriatim.testing import AsyncTestBroker, TestBroker

ADDRESS = "127.0.0.1:1"  # Nothing dials it: the fixture `offline` replaces all ways to a node.
NAMES = {"topic", "name", "group", "subscription", "id", "cause"}
# A valid value for each argument that a call needs.
VALID = {
    **dict.fromkeys(("topic", "name", "group", "subscription"), "x"),
    "endpoints": ADDRESS,
    "value": b"v",
    "values": [b"v"],
    "state": b"s",
    "groups": ["g"],
    "id": 1,
    "sequence": 1,
    "seconds": 1,
    "duration": 1,
    "handler": print,
    "receipt": Receipt(0, 0, 1, group="g"),
    "resolution": admin.GroupResolution.RETRY,
    "timer": Timer("x", b"v", after=1),
}
# These have no calls that take an option. They are data, errors, or the codecs of test_codecs.py.
WITHOUT_OPTIONS = {
    *("CallError", "InvalidArgumentError", "Reject", "SendsLostError", "SeriatimError", "ErrorCode"),
    *("Declaration", "Difference", "FiredTimer", "GroupPosition", "Message", "Position", "ReadEvent", "Receipt"),
    *("Record", "Task", "WorkerState", "WorkerStatus", "Codec", "JsonCodec", "PydanticCodec", "FOREVER"),
    *("Batch", "BatchRecord"),
    *("Timer", "CancelTimer"),  # The call that gets one checks it.
}
# For these, the empty text names one thing, or the node refuses it. It widens no call.
MAY_BE_EMPTY = {"resolve.group", "replace.group", "resolve_group.group"}
MAY_BE_EMPTY |= {"cancel_timer.subscription", "preview_retention.subscription"}
MAY_BE_EMPTY |= {"preview_repair.cause", "start_repair.cause"}
MAY_BE_NONE = {"id", "name of Producer"}


class Accepted(BaseException):
    """The call has passed the client's checks."""


def accept(*_, **__):
    raise Accepted


def subscription(client):
    return client.topic("t").subscription("s", state=bytes)


def step(client):
    task = Task("g", [seriatim.Message(b"v", 1)])
    return Step(task, subscription(client)._codecs)


def broker(_client):
    stopped = TestBroker.__new__(TestBroker)
    stopped._ask = accept
    stopped._cleanup = type("Cleanup", (), {"enter_context": accept, "close": accept})()
    return stopped


def async_broker(client):
    stopped = AsyncTestBroker()
    stopped._blocking = broker(client)
    return stopped


def reader(client):
    return Reader(Feed(client._link, client._watch), id)


def awaited(client):
    twin = AsyncClient.__new__(AsyncClient)
    twin._blocking, twin.admin = client, admin.AsyncAdmin(client.admin)
    return twin


# For each public class with calls: what makes an instance.
SUBJECTS = {
    Client: lambda client: client,
    AsyncClient: awaited,
    Producer: lambda client: Producer(client, name="p"),
    Worker: lambda client: subscription(client).worker(print),
    Postpone: lambda _: Postpone(1),
    Step: step,
    seriatim.Delivery: step,
    Reader: reader,
    seriatim.AsyncReader: lambda client: reader(client)._for_asyncio(),
    seriatim.Topic: lambda client: client.topic("t"),
    seriatim.AsyncTopic: lambda client: awaited(client).topic("t"),
    seriatim.Subscription: lambda client: client.topic("t").subscription("s"),
    seriatim.AsyncSubscription: lambda client: awaited(client).topic("t").subscription("s"),
    admin.Admin: lambda client: client.admin,
    admin.AsyncAdmin: lambda client: awaited(client).admin,
    TestBroker: broker,
    AsyncTestBroker: async_broker,
}
CONSTRUCTED = (Client, AsyncClient, Producer, Worker, Postpone)
CALLS: list[tuple[type, str]] = [(kind, "") for kind in CONSTRUCTED]
CALLS += [
    (kind, name) for kind in SUBJECTS for name, _ in inspect.getmembers(kind, inspect.isfunction) if name[0] != "_"
]


@pytest.fixture
def offline(monkeypatch):
    """A client whose calls raise Accepted where they would begin to work."""
    for kind, name in [(Link, "retry"), (Feed, "add"), (Producer, "_add"), (Worker, "_prepare")]:
        monkeypatch.setattr(kind, name, accept)
    monkeypatch.setattr(Worker, "_wait_for_stream", accept)
    monkeypatch.setattr(Link, "_dial", accept)
    monkeypatch.setattr("seriatim._replies.ReplyWaits.add", accept)
    client = Client(ADDRESS)
    yield client
    for producer in client._producers:
        producer._pipeline.tell(producer._pipeline.flush(closes=True))
    client.close()


def parameters_of(call):
    """Gives the signature's parameters, and those of a TypedDict behind `**`."""
    parameters = []
    for one in inspect.signature(call).parameters.values():
        if one.kind is not one.VAR_KEYWORD:
            parameters.append(one)
            continue
        [options] = typing.get_args(one.annotation)
        names = (typing.get_origin(options) or options).__annotations__
        parameters += [inspect.Parameter(name, one.KEYWORD_ONLY, default=None) for name in names]
    return parameters


def is_refused(call, arguments):
    """Runs the call, and all that it defers."""

    async def run():
        given = dict(arguments)
        parameters = inspect.signature(call).parameters.values()
        first = []
        if any(one.kind is one.VAR_POSITIONAL for one in parameters):
            first = [given.pop("topic"), given.pop("group"), given.pop("values")]
        result = call(*first, **given)
        if inspect.iscoroutine(result):
            await result
        elif isinstance(result, AsyncIterator):
            await anext(result, None)
        elif isinstance(result, Iterator):
            next(result, None)
        elif inspect.isasyncgen(getattr(result, "gen", None)):
            await result.__aenter__()

    try:
        asyncio.run(run())
    except (InvalidArgumentError, TypeError):
        return True
    except (Accepted, EOFError):
        pass
    return False


def test_knows_each_public_class():
    public = {*seriatim.__all__, *seriatim.testing.__all__}
    public |= {name for name in admin.__all__ if name.endswith("Admin")}
    assert public == WITHOUT_OPTIONS | {kind.__name__ for kind in SUBJECTS}


@pytest.mark.parametrize(("kind", "name"), CALLS, ids=[f"{kind.__name__}.{name}" for kind, name in CALLS])
def test_refuses_what_it_cannot_read(offline, kind, name):
    def refuses(**wrong):
        call = getattr(SUBJECTS[kind](offline), name) if name else kind
        return is_refused(call, valid | wrong)

    parameters = parameters_of(getattr(SUBJECTS[kind](offline), name) if name else kind)
    known = VALID | {"client": offline, "worker": Worker(offline, "t", "s", print)}
    valid = {one.name: known[one.name] for one in parameters if one.default is one.empty}
    if kind is Producer and "values" in valid:
        valid["values"] = b"v"
    if kind is Step:
        valid |= {"emit": {"topic": offline.topic("t")}, "set_timer": {"after": 1}}.get(name, {})
    assert refuses(retension=1)
    if not parameters:
        return
    assert not refuses()
    assert [one.name for one in parameters if not refuses(**{one.name: object()})] == []
    for one in parameters:
        if one.name in NAMES and f"{name}.{one.name}" not in MAY_BE_EMPTY:
            assert refuses(**{one.name: ""}), one.name
            may_be_none = not MAY_BE_NONE.isdisjoint({one.name, f"{one.name} of {name or kind.__name__}"})
            assert may_be_none or one.annotation not in (str, int) or refuses(**{one.name: None}), one.name


NOW = datetime.now(UTC)
START = admin.SubscriptionStart


@pytest.mark.parametrize(
    "call",
    [
        lambda client: client.topic("t").create(retention="1 hour"),
        lambda client: client.topic("t").create(partitions=True),
        lambda client: client.topic("t").alter(name="other"),
        lambda client: client.topic("t").send("g", b"v", independent="false"),
        lambda client: client.topic("t").send("g", b"v", headers=[]),
        lambda client: client.topic("t").send_batch("g", {b"key": b"value"}),
        lambda client: client.topic("t").read("g", last=True),
        lambda client: client.topic("t").read(after={"0": 5}),
        lambda client: subscription(client).create(emits_to="mail"),
        lambda client: subscription(client).create(steps=False),
        lambda client: subscription(client).create(start=START.LATEST, start_offset=0),
        lambda client: subscription(client).create(start=START.LATEST, start_time=NOW),
        lambda client: subscription(client).create(start_offset=1, start_time=NOW),
        lambda client: subscription(client).create(start=START.TIME),
        lambda client: subscription(client).resolve("g", admin.WaitKind.PARKED),
        lambda client: subscription(client).resolve("g", admin.GroupResolution.SKIP, head_sequence=None),
        lambda client: subscription(client).worker(print, task_timeout=""),
        lambda client: subscription(client).worker(print, messages_per_task=0),
        lambda client: subscription(client).call("g", b"v", timeout=float("nan")),
        lambda client: list(subscription(client).states(prefix=None)),
        lambda client: list(subscription(client).waiting_groups(kind=admin.WaitKind.RETRYING, with_retrying=False)),
        lambda client: client.admin.reset_subscription("t", "s", start_offset=5),
        lambda client: client.admin.cancel_timer("t", "g", "x", subscription="s"),
        lambda client: client.admin.pin_group("t", "g", partition=1, unpin=True),
        lambda client: client.admin.list_routes("t", partition=1, any_partition=True),
        lambda client: client.admin.list_audit_events(who=""),
        lambda _: Client(ADDRESS, tls=""),
        lambda _: Client(ADDRESS, token=""),
        lambda _: Client(ADDRESS, allow_plaintext_token="no"),  # type: ignore[arg-type]
        lambda _: Postpone("1m"),  # type: ignore[arg-type]
    ],
)
def test_refuses_a_misleading_or_contradictory_value(offline, call):
    with pytest.raises(SeriatimError, match="INVALID_"):
        call(offline)


@pytest.mark.parametrize("field", [one.name for one in dataclasses.fields(Timer)])
def test_refuses_an_unreadable_timer(offline, field):
    timer = dataclasses.replace(Timer("x", b"v", after=timedelta(1)), **{field: object()})
    with pytest.raises(SeriatimError, match="INVALID_"):
        offline.topic("t").set_timer("g", timer)
