"""One `Work` stream, and the writer that gathers results into requests."""

import queue
from collections.abc import Iterable, Iterator

from .._connection import Connection
from ..v1 import work_pb2 as api
from ..v1.work_pb2_grpc import WorkersStub
from .job import Answer, Job

# Below this size, a request keeps a node's limits for bytes and fields. One result may be larger.
GATHERED_BYTES_MAX = 1 << 20
REQUEST_RESULTS_MAX = 1024


class Stream:
    def __init__(self, node: Connection, opening: api.WorkOpen, name: str, slots: int):
        self.endpoint = node.endpoint
        self.jobs: dict[int, Job] = {}  # The tasks that have no result.
        self.slots = slots  # As the node knows them.
        self.has_status = False  # The first status has come. Some fields need it: see work.proto.
        self.responses = 0
        self.extra_wait_seconds = 0.0
        self._outbox: queue.SimpleQueue[Answer | api.WorkRequest | None] = queue.SimpleQueue()
        self.put = self._outbox.put
        self.put(api.WorkRequest(open=opening))
        # With the name, the nodes end this worker's earlier streams, and free their groups.
        metadata = (*node.metadata, ("seriatim-worker-stream", name), ("seriatim-worker-slots", str(slots)))
        self.call = WorkersStub(node.channel).Work(self._requests(), metadata=metadata)

    def give_back(self, task_id: int) -> None:
        self.put(api.TaskResult(task=task_id, outcome=api.TASK_OUTCOME_NOT_STARTED))

    def close(self) -> None:
        self.call.cancel()
        self.put(None)

    def _requests(self) -> Iterator[api.WorkRequest]:
        """gRPC asks for a request when it has written the last one. Results gather meanwhile."""
        outbox = self._outbox
        while True:
            gathered = [outbox.get()]
            gathered += [outbox.get() for _ in range(min(outbox.qsize(), REQUEST_RESULTS_MAX - 1))]
            items = [item for item in gathered if item is not None]
            if len(items) < len(gathered):
                return
            yield from _requests_of(items)


def _requests_of(items: Iterable[Answer | api.WorkRequest]) -> Iterator[api.WorkRequest]:
    """Puts adjacent results into one request, and keeps the order."""
    request, size = api.WorkRequest(), 0
    results = request.results
    for item in items:
        if isinstance(item, int):
            results.add(task=item, outcome=api.TASK_OUTCOME_DONE)
            continue
        if results and (isinstance(item, api.WorkRequest) or size + item.ByteSize() > GATHERED_BYTES_MAX):
            yield request
            request, size = api.WorkRequest(), 0
            results = request.results
        if isinstance(item, api.WorkRequest):
            yield item
        else:
            size += item.ByteSize()
            results.append(item)
    if results:
        yield request
