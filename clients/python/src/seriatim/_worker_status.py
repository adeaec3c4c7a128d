"""Whether a worker can get tasks."""

from dataclasses import dataclass
from enum import StrEnum

from ._errors import SeriatimError


class WorkerState(StrEnum):
    """How much of its subscription a worker reaches."""

    CONNECTED = "connected"
    """Tasks can come from all partitions."""
    PARTIAL = "partial"
    """Some partitions are missing."""
    DISCONNECTED = "disconnected"
    """The worker has no stream: it has not started, or it reconnects."""
    STOPPED = "stopped"
    """The worker has ended for good, after a stop or an error."""


@dataclass(frozen=True)
class WorkerStatus:
    """What `Worker.status` gives, for example to a health check."""

    state: WorkerState
    missing_partitions: tuple[int, ...] = ()
    """With PARTIAL: the partitions from which no task can come at the moment."""
    error: SeriatimError | None = None
    """With DISCONNECTED and STOPPED: why the last stream has ended."""
