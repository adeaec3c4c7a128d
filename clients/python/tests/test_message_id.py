import copy
import dataclasses
import json
from pathlib import Path

import pytest

from seriatim import Message, Record, Worker
from seriatim.v1.work_pb2 import WorkResponse

SAMPLES = json.loads((Path(__file__).parents[3] / "proto/message-ids.json").read_bytes())


def task_of(number, sample):
    headers = [{"name": name, "value": text.encode()} for name, text in sample["headers"]]
    return {
        "id": number,
        "group": sample["group"],
        "partition": sample["partition"],
        "token": {"route_epoch": sample["routeEpoch"]},
        "messages": [{"value": sample["value"].encode(), "headers": headers}],
        "sequences": [sample["sequence"]],
        "offsets": [sample["offset"]],
        "timestamps_ms": [sample["timestamp"]],
    }


@pytest.mark.parametrize("is_typed", [False, True])
def test_ids_match_the_shared_samples_also_in_a_copy(node, client, start, is_typed):
    topic, tasks = client.topic(SAMPLES[0]["topic"], str), []
    worker = topic.subscription("s").worker(tasks.append) if is_typed else Worker(client, topic.name, "s", tasks.append)
    start(worker.run)
    stream = node.stream()
    for number, sample in enumerate(SAMPLES, 1):
        stream.responses.put(WorkResponse(tasks=[task_of(number, sample)]))
        stream.result()
        [message] = tasks.pop().messages
        assert message.message_id == copy.copy(message).message_id == sample["messageId"], sample["case"]
        assert copy.deepcopy(message).message_id == sample["messageId"]
        built = dataclasses.replace(message)
        assert (built, repr(built)) == (message, repr(message))
        with pytest.raises(AttributeError, match="that the client has delivered"):
            _ = built.message_id


def test_a_test_can_give_its_record_an_id():
    built = Record("v", "g", 1)
    built.message_id = "mine"
    assert built.message_id == "mine"


@pytest.mark.parametrize(("base", "fields"), [(Record, ("v", "g", 1)), (Message, (b"v", 1))])
def test_a_subclass_keeps_its_own_post_init_and_message_id(base, fields):
    seen = []
    own = dataclasses.make_dataclass(
        "Own",
        [("message_id", str)],
        bases=(base,),
        namespace={"__post_init__": lambda self: seen.append(self.message_id)},
        frozen=base is Message,
        kw_only=True,
    )
    own(*fields, message_id="mine")
    assert seen == ["mine"]
