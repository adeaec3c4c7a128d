import asyncio
import threading
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest
from conftest import WAIT

from seriatim import AsyncClient, Position, SeriatimError
from seriatim._reading.topic_progress import TopicProgress
from seriatim.v1 import broker_pb2 as api

EPOCH = datetime.fromtimestamp(0, UTC)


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


def notice(position, **fields):
    return api.FetchResponse(position=position, **fields)


def positions_asked(node):
    assert all(request.notices for request in node.asked.queue)
    return [request.position for request in node.asked.queue]


def test_continues_after_the_last_message(node, client):
    node.scripts.put([response(1, b"a", b"b", history="aa"), "NOT_LEADER"])
    node.scripts.put([response(3, b"c")])
    records = list(client.topic("t", str).read("g", last=5))
    assert [(one.value, one.position) for one in records] == [("a", (2, 1)), ("b", (2, 2)), ("c", (2, 3))]
    assert (node.asked.queue[0].last_messages, positions_asked(node)) == (5, ["", "2:2:1000:aa"])


@pytest.mark.parametrize("start", [{}, {"last": 1}, {"after": 0}, {"after": "0:0"}, {"since": EPOCH}])
def test_a_read_of_what_is_stored_fails_only_for_removals_after_its_first_message(node, client, start):
    node.scripts.put([notice("2:10", removed_messages=1), "NOT_LEADER"])
    node.scripts.put([notice("2:12", removed_messages=2), response(13, b"m"), notice("2:14", removed_messages=1)])
    reader = client.topic("t").read("g", **start)
    assert next(reader).removed_before == 3
    with pytest.raises(SeriatimError, match="OFFSET_OUT_OF_RANGE"):
        next(reader)


@pytest.mark.parametrize("start", [{"last": 0}, {"after": 3}, {"after": "2:3"}, {"after": Position(2, 3)}])
@pytest.mark.parametrize(
    ("fields", "code"), [({"removed_messages": 1}, "OFFSET_OUT_OF_RANGE"), ({"reset_reason": "deleted"}, "READ_RESET")]
)
def test_a_read_without_events_fails_at_a_break(node, client, start, fields, code):
    node.scripts.put([notice("2:4", **fields), response(5, b"e")])
    with pytest.raises(SeriatimError, match=code):
        client.topic("t").follow("g", **start).get(WAIT)
    assert node.asked.qsize() == 1


def test_a_read_of_a_topic_begins_again_if_retention_overtakes_its_start(node, client):
    node.scripts.put([notice("p0:5:0:aa"), "OFFSET_OUT_OF_RANGE"])
    node.scripts.put([response(1, b"a", partition=0)])
    assert [one.value for one in client.topic("t").read()] == [b"a"]
    assert positions_asked(node) == ["", ""]


def test_a_follower_from_the_end_keeps_its_place_without_a_message(node, client):
    node.scripts.put([notice("2:3:9:aa"), "SHUTTING_DOWN"])
    node.scripts.put([response(4, b"d"), None])
    with client.topic("t").follow("g", last=0) as reader:
        assert reader.get(WAIT).value == b"d"
        with pytest.raises(TimeoutError):
            reader.get(0)
    assert list(reader) == []
    assert positions_asked(node) == ["", "2:3:9:aa"]


def stored(partition, offset, value, history="aa", **hold):
    one = response(1, value, partition=partition, history=history)
    one.ClearField("run_offsets")
    one.MergeFrom(api.FetchResponse(base_offset=offset, **hold))
    return one


@pytest.fixture
def moved(node, monkeypatch):
    """Scripts two partitions. The first answers only when a response of the second is held."""
    is_held, hold = threading.Event(), TopicProgress.hold
    monkeypatch.setattr(TopicProgress, "hold", lambda *given: is_held.set() or hold(*given))
    monkeypatch.setattr("seriatim._reading.fetch.REPEAT_SECONDS", 0)
    node.partition_counts = [2]

    def play(request, _context):
        assert request.whole_topic
        if request.partition == 0:
            assert is_held.wait(WAIT)
        yield from scripts[request.partition].pop(0)

    scripts = {0: [], 1: []}
    monkeypatch.setattr(node, "_play", play)
    return scripts


@pytest.mark.parametrize(
    ("hold", "values"),
    [
        ((0, 6), [b"created", b"paid"]),
        ((0, 9), [b"created", b"paid"]),  # The partition passes offsets without a message.
        ((0, 10), [b"created"]),  # It was stored after the read began.
        ((2, 1), [b"created"]),
    ],
)
def test_a_moved_group_waits_for_its_earlier_partition(client, moved, hold, values):
    moved[0].append([stored(0, 5, b"created"), notice("p0:9:0:aa", base_offset=9)])
    moved[1].append([stored(1, 0, b"paid", after_partitions=hold[:1], after_offsets=hold[1:])])
    assert [one.value for one in client.topic("t").read()] == values


def test_a_held_response_of_another_history_is_asked_for_again(client, moved):
    is_repeated = threading.Event()

    def first():
        yield stored(0, 0, b"created", "bb")
        assert is_repeated.wait(WAIT)

    def repeat():
        is_repeated.set()
        yield stored(1, 0, b"paid", "bb", after_partitions=[0], after_offsets=[1])

    moved[0].append(first())
    moved[1] += [[stored(1, 0, b"lost", after_partitions=[0], after_offsets=[7])], repeat()]
    assert [one.value for one in client.topic("t").read()] == [b"created", b"paid"]


def test_a_hold_fails_if_the_other_stream_has_ended_in_another_history():
    progress = TopicProgress(SimpleNamespace(changed=threading.Condition(), closed=threading.Event()))
    progress.advance(stored(0, 0, b"created", "bb"))
    progress.end(0)
    with pytest.raises(SeriatimError, match="restored or recovered"):
        progress.hold(stored(1, 0, b"lost", after_partitions=[0], after_offsets=[7]))


def test_refuses_a_place_in_a_partition_that_the_topic_lacks(client):
    with pytest.raises(SeriatimError, match="UNKNOWN_PARTITION"):
        next(client.topic("t").read(after={1: 5}))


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


def test_leaves_out_the_messages_before_its_time(node, client):
    node.scripts.put([response(1, b"a"), response(2, b"b", timestamp_ms=2000)])
    assert [one.value for one in client.topic("t").read("g", since=datetime.fromtimestamp(2, UTC))] == [b"b"]


def test_a_node_that_cannot_keep_a_topic_in_order_is_unsupported(node, client):
    node.scripts.put(["INVALID_REQUEST"])
    with pytest.raises(SeriatimError, match="UNSUPPORTED"):
        next(client.topic("t").read())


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
    [([""], {}), ([None], {}), ([], {"last": 3}), ([], {"after": 3}), (["g"], {"last": 1, "after": 1})],
)
def test_refuses_a_start_that_makes_no_sense(client, group, start):
    with pytest.raises(SeriatimError, match="INVALID_ARGUMENT"):
        client.topic("t").read(*group, **start)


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


def test_events_refuse_digits_that_no_node_takes(client):
    with pytest.raises(ValueError, match="position"):
        client.topic("t").read_events("g", after="1:\N{ARABIC-INDIC DIGIT TWO}")


def test_the_events_of_a_topic_have_positions_by_partition(node, client):
    node.scripts.put([response(5, b"e", partition=0)])
    assert [one.position for one in client.topic("t").read_events(after={0: "p0:50:9:aa"})] == ["p0:51:1000"]
    assert positions_asked(node) == ["p0:50:9:aa"]


@pytest.mark.parametrize("method", ["follow", "follow_events"])
def test_a_follower_ends_when_another_cluster_keeps_answering(node, client, monkeypatch, method):
    monkeypatch.setattr("seriatim._reading.fetch.OTHER_CLUSTER_SECONDS", 0)
    node.scripts.put([notice("0:0"), "NEW_CLUSTER"])
    with pytest.raises(SeriatimError, match="NEW_CLUSTER"):
        list(getattr(client.topic("t"), method)("g"))


@pytest.mark.parametrize(
    ("group", "after"), [(["g"], "junk"), (["g"], f"1:{2**53}"), (["g"], "p0:1"), ([], {0: "p1:1"}), ([], {1: "1:1"})]
)
def test_a_position_must_fit_its_read(client, group, after):
    with pytest.raises(ValueError, match="position"):
        client.topic("t").read_events(*group, after=after)
