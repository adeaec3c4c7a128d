"""Runs the handler once for a task with messages of any groups."""

from .._task import Task
from ..v1 import work_pb2 as api
from .job import Job, Owner, Setup


class BatchJob(Job):
    """A batch of one group acts as an ordinary task, so that logs and spans name the group."""

    def __init__(self, source: api.Task, received_at: float, _may_be_ahead: bool, setup: Setup, owner: Owner):
        parts = self._parts = list(source.parts) or [source]
        super().__init__(parts[0] if len(parts) == 1 else source, received_at, False, setup, owner)
        self.id = source.id
        self.keys = frozenset(part.group or part.partition for part in parts)
        self.key = parts[0].group or parts[0].partition

    def describe(self) -> str:
        return super().describe() if len(self._parts) == 1 else f"a batch of {len(self._parts)} groups"

    def _describe_failed(self, at: int) -> str:
        return super()._describe_failed(at) if len(self._parts) == 1 else self.describe()

    def _next_task(self) -> Task:
        task = super()._next_task()
        task._parts = self._parts
        if len(self._parts) > 1 and self._setup.start_span:  # Only a tracer reads these messages.
            jobs = (Job(part, self.received_at, False, self._setup, self._owner) for part in self._parts)
            task.messages = [message for job in jobs for message in job._next_task().messages]
        return task
