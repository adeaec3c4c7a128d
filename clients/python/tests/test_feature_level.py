"""A client works only with a cluster that knows all fields of its requests."""

import pytest

from seriatim import SeriatimError, Worker
from seriatim._transport.link import FEATURE_LEVEL_MIN


@pytest.mark.parametrize(
    "use",
    [
        lambda client: client.topic("t").create(),
        lambda client: client.topic("t").send("g", b"a", id="x"),
        lambda client: next(client.topic("t").read()),
        lambda client: Worker(client, "t", "s", lambda _: None).run(),
    ],
)
def test_a_cluster_below_the_lowest_level_is_unsupported(node, client, use):
    node.feature_level = FEATURE_LEVEL_MIN - 1
    with pytest.raises(SeriatimError, match=r"UNSUPPORTED.*upgrade the nodes first") as caught:
        use(client)
    assert (caught.value.outcome, node.requests) == ("not-applied", [])


def test_asks_again_if_a_node_does_not_know_its_level_yet(node, client):
    node.levels += [0, FEATURE_LEVEL_MIN - 1]
    with pytest.raises(SeriatimError, match="UNSUPPORTED"):
        client.topic("t").create()
    node.levels.append(0)
    assert client.topic("t").send("g", b"a").sequence == 1
