"""One `Work` stream, and the writer that gathers results into requests."""

import queue
import time
from collections.abc import Iterable, Iterator

from .._connection import Connection
from ..v1 import work_pb2 as api
from ..v1.work_pb2_grpc import WorkersStub
from .job import Answer, Job

# Below this size, a request keeps a node's limits for bytes and fields. One result may be larger.
GATHERED_BYTES_MAX = 1 << 20
REQUEST_RESULTS_MAX = 1024
LEAVE_SECONDS_MAX = 1
_POLL_SECONDS = 0.002


class Stream:
    """`stop` and `leave` take no lock, so a signal handler can call them."""

    def __init__(self, node: Connection, opening: api.WorkOpen, name: str, slots: int):
        self.endpoint = node.endpoint
        self.jobs: dict[int, Job] = {}  # The tasks that have no result.
        self.slots = slots  # As the node knows them.
        self.has_status = False  # The first status has come. Some fields need it: see work.proto.
        self.responses = 0
        self.extra_wait_seconds = 0.0
        self.has_left = False
        self._has_stopped = False
        self._outbox: queue.SimpleQueue[Answer | api.WorkRequest | None] = queue.SimpleQueue()
        self.put = self._outbox.put
        self.put(api.WorkRequest(open=opening))
        # With the name, the nodes end this worker's earlier streams, and free their groups.
        metadata = (*node.metadata, ("seriatim-worker-stream", name), ("seriatim-worker-slots", str(slots)))
        self.call = WorkersStub(node.channel).Work(self._requests(), metadata=metadata)

    def give_back(self, task_id: int) -> None:
        self.put(api.TaskResult(task=task_id, outcome=api.TASK_OUTCOME_NOT_STARTED))

    def stop(self) -> None:
        """After this, the node sends no more tasks, and blames no message for the stream's end."""
        if not self._has_stopped:
            self.put(api.WorkRequest(stop=True))
            self._has_stopped = True

    def leave(self) -> None:
        """Stops and ends the requests. The node then ends the stream: see `wait_for_ends`."""
        self.has_left = True
        self.stop()
        self.put(None)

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
                yield from _requests_of(items[: gathered.index(None)])
                return
            yield from _requests_of(items)


def wait_for_ends(streams: Iterable[Stream]) -> None:
    """The end of a stream shows that its stop has arrived. A `close` could overtake the stop."""
    until = time.monotonic() + LEAVE_SECONDS_MAX
    for stream in streams:
        while stream.call.is_active() and time.monotonic() < until:
            time.sleep(_POLL_SECONDS)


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
