import asyncio
from datetime import UTC, datetime

import pytest
from conftest import WAIT

from seriatim import AsyncClient, Position, SeriatimError
from seriatim.v1 import broker_pb2 as api


def response(sequence, *values, partition=3, timestamp_ms=1000, history=""):
    return api.FetchResponse(
        history=history,
        partition=partition,
        route_epoch=2,
        run_lengths=[len(values)],
        run_sequences=[sequence],
        run_offsets=[10 * sequence],
        run_route_epochs=[2],
        run_timestamps_ms=[timestamp_ms],
        messages=[{"message_group": "g", "value": value} for value in values],
    )


def test_continues_after_the_last_message_and_counts_what_was_removed(node, client):
    node.scripts.put([response(1, b"a", b"b"), "NOT_LEADER"])
    node.scripts.put([response(6, b"f")])
    records = list(client.topic("t", str).read("g", last=5))
    assert [(one.value, one.position, one.removed_before) for one in records] == [
        ("a", (2, 1), 0),
        ("b", (2, 2), 0),
        ("f", (2, 6), 3),
    ]
    first, second = node.asked.queue
    assert (first.last_messages, getattr(second, "from"), second.last_messages) == (5, api.FETCH_FROM_OFFSET, 0)
    assert (second.partition, second.route_epoch, second.offset) == (3, 2, 12)


def test_counts_removed_messages_on_both_sides_of_a_break(node, client):
    report = api.FetchResponse(partition=3, route_epoch=2, removed_messages=1, passed_sequence=10)
    node.scripts.put([report, "NOT_LEADER"])
    node.scripts.put([response(13, b"m")])
    assert [one.removed_before for one in client.topic("t").read("g", last=1)] == [3]


def test_a_follower_from_the_end_keeps_its_place_without_a_message(node, client):
    node.scripts.put([api.FetchResponse(partition=1, base_offset=40, route_epoch=2), "SHUTTING_DOWN"])
    node.scripts.put([response(4, b"d"), None])
    with client.topic("t").follow("g", last=0) as reader:
        assert reader.get(WAIT).value == b"d"
        with pytest.raises(TimeoutError):
            reader.get(0)
    assert list(reader) == []
    assert node.asked.queue[1].offset == 40


@pytest.mark.parametrize("method", ["follow", "follow_events"])
def test_follows_each_partition_once_if_a_node_that_lags_reports_fewer(node, client, monkeypatch, method):
    monkeypatch.setattr("seriatim._reading.fetch.PARTITIONS_CHECK_SECONDS", 0.01)
    node.partition_counts = [2, 1, 2, 3]
    for _ in range(3):
        node.scripts.put([api.FetchResponse(position="0:0"), None])
    with getattr(client.topic("t"), method)():
        assert sorted(node.asked.get(timeout=WAIT).partition for _ in range(3)) == [0, 1, 2]


def test_goes_on_after_a_message_that_it_cannot_decode(node, client):
    node.scripts.put([response(1, b"x", b"2"), "PERMISSION_DENIED"])
    reader = client.topic("t", int).read("g")
    with pytest.raises(SeriatimError, match="INVALID_MESSAGE: message 1"):
        next(reader)
    assert next(reader).value == 2
    with pytest.raises(SeriatimError, match="PERMISSION_DENIED"):
        next(reader)


def test_an_old_node_can_start_at_a_time_but_not_after_a_position(node, client):
    for script in (["INVALID_REQUEST"], [response(1, b"a"), response(2, b"b", timestamp_ms=2000)], ["INVALID_REQUEST"]):
        node.scripts.put(script)
    assert [one.value for one in client.topic("t").read("g", since=datetime.fromtimestamp(2, UTC))] == [b"b"]
    with pytest.raises(SeriatimError, match="UNSUPPORTED"):
        next(client.topic("t").read("g", after=Position.parse("2:1")))


def test_a_follower_ends_when_its_client_closes(node, client):
    node.scripts.put([api.FetchResponse(), None])
    with client.topic("t").follow("g") as reader:
        client.close()
        with pytest.raises(SeriatimError, match="CLOSED"):
            reader.get(WAIT)


def test_leaving_an_async_loop_ends_the_stream_and_keeps_the_connection(node):
    node.scripts.put([response(1, b"a"), None])

    async def main():
        async with AsyncClient(node.address) as client:
            reader = client.topic("t").follow("g")
            assert (await anext(reader)).value == b"a"
            feed, connection = reader._feed, client._blocking._link._current
            del reader
            assert feed.closed.is_set()
            await client.topic("t").send("g", b"b")
            assert client._blocking._link._current is connection

    asyncio.run(main())


@pytest.mark.parametrize(
    ("group", "start"),
    [("", {}), (None, {"last": 3}), (None, {"after": 3}), ("g", {"last": 1, "after": 1}), ("g", {"x": 1})],
)
def test_refuses_a_start_that_makes_no_sense(client, group, start):
    with pytest.raises(SeriatimError, match="INVALID_"):
        client.topic("t").read(group, **start)


def positions_asked(node):
    return [request.position if request.notices else None for request in node.asked.queue]


def test_events_have_resets_and_gaps_and_continue_at_the_last_position(node, client):
    gap = api.FetchResponse(position="2:4:0:bb", removed_messages=4)
    node.scripts.put([api.FetchResponse(position="0:0:0:bb", reset_reason="replaced"), "NOT_LEADER"])
    node.scripts.put([gap, response(5, b"7", history="bb"), "NOT_LEADER"])
    node.scripts.put([])
    events = client.topic("t", int).read_events("g", after="1:6:9:aa")
    assert [(one.position, one.reset, one.removed_before, one.record and one.record.value) for one in events] == [
        ("0:0:0:bb", "replaced", 0, None),
        ("2:4:0:bb", None, 4, None),
        ("2:5:1000:bb", None, 0, 7),
    ]
    assert positions_asked(node) == ["1:6:9:aa", "0:0:0:bb", "2:5:1000:bb"]


def test_events_continue_on_an_old_node_and_then_ask_for_notices_again(node, client):
    start = api.FetchResponse(position="2:4:9:aa")
    for script in ([start, "NOT_LEADER"], ["INVALID_REQUEST"], [response(5, b"e"), "NOT_LEADER"], []):
        node.scripts.put(script)
    assert [one.position for one in client.topic("t").read_events("g", last=0)] == ["2:4:9:aa", "2:5:1000"]
    assert positions_asked(node) == ["", "2:4:9:aa", None, "2:5:1000"]
    plain = node.asked.queue[2]
    assert (plain.position, plain.route_epoch, plain.after_sequence) == ("", 2, 4)


def test_events_keep_the_offset_from_an_old_node_until_they_have_a_position(node, client):
    for script in (["INVALID_REQUEST"], [api.FetchResponse(base_offset=40), "NOT_LEADER"], []):
        node.scripts.put(script)
    assert list(client.topic("t").read_events("g", last=0)) == []
    assert (positions_asked(node), node.asked.queue[2].offset) == (["", None, None], 40)


def test_events_ask_the_next_node_for_notices_as_soon_as_they_have_a_position(node, client):
    start = api.FetchResponse(base_offset=40)
    for script in (["INVALID_REQUEST"], [start, "NOT_LEADER"], [response(5, b"e")], []):
        node.scripts.put(script)
    assert [one.position for one in client.topic("t").read_events("g", last=0)] == ["2:5:1000"]
    assert positions_asked(node) == ["", None, None, "2:5:1000"]


@pytest.mark.parametrize("before", [[], [[api.FetchResponse(position="0:0:0:aa"), "NOT_LEADER"]]])
def test_events_at_the_beginning_ask_an_old_node_for_the_earliest_message(node, client, before):
    for script in (*before, ["INVALID_REQUEST"], []):
        node.scripts.put(script)
    list(client.topic("t").read_events("g", after="0:0"))
    plain = node.asked.queue[-1]
    assert (plain.notices, getattr(plain, "from")) == (False, api.FETCH_FROM_EARLIEST)


def test_events_refuse_digits_that_no_node_takes(client):
    with pytest.raises(ValueError, match="position"):
        client.topic("t").read_events("g", after="1:\N{ARABIC-INDIC DIGIT TWO}")


def test_the_events_of_a_topic_have_positions_by_partition(node, client):
    for script in (["INVALID_REQUEST"], [response(5, b"e", partition=0)]):
        node.scripts.put(script)
    assert [one.position for one in client.topic("t").read_events(after={0: "p0:50:9:aa"})] == ["p0:51:1000"]
    assert (positions_asked(node), node.asked.queue[1].offset) == (["p0:50:9:aa", None], 50)


def test_only_events_end_when_another_cluster_keeps_answering(node, client, monkeypatch):
    monkeypatch.setattr("seriatim._reading.event_fetch.OTHER_CLUSTER_SECONDS", 0)
    for script in (["NEW_CLUSTER"], ["NEW_CLUSTER"], []):
        node.scripts.put(script)
    with pytest.raises(SeriatimError, match="NEW_CLUSTER"):
        client.topic("t").follow_events("g").get(WAIT)
    assert list(client.topic("t").read("g")) == []


@pytest.mark.parametrize(
    ("group", "after"), [("g", "junk"), ("g", f"1:{2**53}"), ("g", "p0:1"), (None, {0: "p1:1"}), (None, {1: "1:1"})]
)
def test_a_position_must_fit_its_read(client, group, after):
    with pytest.raises(ValueError, match="position"):
        client.topic("t").read_events(group, after=after)
