"""Decides when the jobs of a worker run, and answers the node."""

import functools
import threading
import time
from collections import deque
from collections.abc import Callable
from concurrent.futures import Executor, Future

from .._log import log
from .._threads import ThreadPool
from ..v1 import work_pb2 as api
from .batch_job import BatchJob
from .job import Answer, Job, Setup
from .stream import Stream

# A handler that still runs this long after its cancellation gets a warning.
CANCELLED_SECONDS_MAX = 5
# The node begins a task's time a little before the task arrives.
TIMEOUT_SHARE_MIN = 0.9


class Dispatcher:
    """At most `concurrency` jobs run, and one for each group, also across streams.

    An *orphan* is a running job whose task is not open any more. It still takes a slot.
    """

    def __init__(self, setup: Setup, concurrency: int, executor: Executor | None, on_end: Callable[[object], None]):
        self.running: dict[str | int, Job] = {}
        self._setup = setup
        self.has_crashed = False
        self._concurrency = concurrency
        self._executor = executor
        self._pool = ThreadPool(concurrency)
        self._on_end = on_end  # It gets a fatal error, or None when the last job of a stop has ended.
        self._lock = threading.Lock()
        self._stream: Stream | None = None
        self._waiting: list[Job] = []
        self._orphans: set[Job] = set()
        self._cancelled: deque[tuple[float, Job]] = deque()

    def free_slots(self) -> int:
        return self._concurrency - len(self._orphans)

    def attach(self, stream: Stream) -> None:
        self._stream = stream

    def detach(self) -> None:
        """Cancels the jobs of the stream, because other workers can get their groups."""
        with self._lock:
            self._stream = None
            self._waiting.clear()
            fresh = [job for job in self.running.values() if job not in self._orphans]
            started = [job for job in fresh if not (job.claim() or job.is_cancelled)]
            self._orphans.update(fresh)
            for job in self._orphans:
                job.cancel("its stream has ended")
        if started and not self._setup.is_stopping:
            log.warning("%s cancels %d handlers: their stream has ended", self._setup.name, len(started))
        self._cancelled += [(time.monotonic(), job) for job in started]

    def warn_of_hung_handlers(self) -> None:
        while self._cancelled and self._cancelled[0][0] + CANCELLED_SECONDS_MAX <= time.monotonic():
            _, job = self._cancelled.popleft()
            if self.running.get(job.key) is job:
                text = "%s: the cancelled handler of %s has not returned, and holds its slot and its group"
                log.warning(text, self._setup.name, job.describe())

    def close(self) -> None:
        self._pool.close()

    def receive(self, stream: Stream, response: api.WorkResponse) -> None:
        now, setup = time.monotonic(), self._setup
        kind = BatchJob if setup.is_batch else Job
        jobs = [kind(task, now, stream.has_status, setup, self) for task in response.tasks]
        with self._lock:
            if stream is not self._stream:
                return
            if not jobs and not response.lost_tasks:
                self._answer_heartbeat(stream, response)
            for job in jobs:
                stream.jobs[job.id] = job
            self._waiting += jobs
            lost = self._lose(stream, response, now) if response.lost_tasks else ()
            admitted = self._admit()
        self._start(admitted)
        for job, why in lost:
            if not job.is_message_cancelled:  # The application has asked for that.
                log.warning("%s cancels the handler of %s: %s", setup.name, job.describe(), why)
            self._cancelled.append((now, job))

    def give_back_before(self, stream: Stream, received_at: float) -> None:
        """Lets other workers have the tasks that could not start for a while."""
        with self._lock:
            if stream.has_status:
                for job in [job for job in stream.jobs.values() if job.received_at < received_at]:
                    self._give_back(stream, job)

    def end(self, job: Job, answer: Answer | None) -> None:
        with self._lock:
            del self.running[job.key]
            stream = self._stream
            if job in self._orphans:
                self._orphans.remove(job)
                self._tell_slots(stream)
            elif stream and answer is not None:
                del stream.jobs[job.id]
                stream.put(answer)
            admitted = self._admit() if self._waiting else None
        if admitted:
            self._start(admitted)
        elif self._setup.is_stopping and not self.running:
            self._on_end(None)

    def answer_step(self, job: Job, answer: Answer) -> None:
        """Sends the result of a step whose job goes on."""
        with self._lock:
            if self._stream and job not in self._orphans:
                self._stream.put(answer)

    def abort(self, job: Job, error: BaseException) -> None:
        """Ends the worker, and gives the job's task no result."""
        job.claim()
        self._on_end(error)
        self.end(job, None)

    def crash(self) -> None:
        """Ends the last stream without a stop, so that the node counts a crash."""
        self.has_crashed = True
        if stream := self._stream:
            stream.close()

    def resume(self, job: Job) -> None:
        self._start_in_threads([job], lambda job: job.resume)

    def _lose(self, stream: Stream, response: api.WorkResponse, now: float) -> list[tuple[Job, str]]:
        """Cancels the lost jobs. Gives those whose handlers run, each with the reason."""
        started = []
        for lost in stream.jobs.keys() & response.lost_tasks:
            job = stream.jobs[lost]
            if job.is_cancelled:
                continue
            is_late = 0 < self._setup.task_timeout * TIMEOUT_SHARE_MIN <= now - job.received_at
            why = "its time limit is over" if is_late else "its lease is lost"
            if lost in response.cancelled_tasks:
                job.is_message_cancelled, why = True, "its message is cancelled"
            job.cancel(why)
            self._give_back(stream, job)
            if lost in stream.jobs:
                started.append((job, why))
        return started

    def _answer_heartbeat(self, stream: Stream, response: api.WorkResponse) -> None:
        request = api.WorkRequest()
        if response.HasField("status") and not stream.has_status:
            stream.has_status = True
            request.takes_ahead = not self._setup.is_batch
            request.takes_steps_ahead = request.takes_ahead and response.status.gives_steps_ahead
        for job in stream.jobs.values():
            if done := job.done:
                request.progress.add(task=job.id, done_messages=done)
        stream.put(request)
        self._tell_slots(stream)

    def _tell_slots(self, stream: Stream | None) -> None:
        if stream and stream.has_status and stream.slots != self.free_slots():
            stream.slots = self.free_slots()
            stream.put(api.WorkRequest(slots=api.WorkSlots(slots=stream.slots)))

    def _give_back(self, stream: Stream, job: Job) -> None:
        if not job.claim():
            return
        if self.running.get(job.key) is job:  # It waits in an executor or a busy event loop.
            self._orphans.add(job)
            self._tell_slots(stream)
        else:
            self._waiting.remove(job)
        del stream.jobs[job.id]
        stream.give_back(job.id)

    def _admit(self) -> list[Job]:
        """A job waits while older handlers have its slot or its group."""
        admitted, waiting, running = [], [], self.running
        for job in self._waiting:
            if len(running) < self._concurrency and job.key not in running and not (job.keys and self._overlaps(job)):
                running[job.key] = job
                admitted.append(job)
            else:
                waiting.append(job)
        self._waiting = waiting
        return admitted

    def _overlaps(self, batch: Job) -> bool:
        return any(not batch.keys.isdisjoint(other.keys) for other in self.running.values())

    def _start(self, jobs: list[Job]) -> None:
        if not jobs:
            return
        if not (self._setup.loop and self._setup.runs_on_loop):
            self._start_in_threads(jobs, lambda job: job.run)
            return
        try:
            self._setup.loop.call_soon_threadsafe(_run_on_loop, jobs)
        except RuntimeError as error:  # The loop is closed.
            for job in jobs:
                self.abort(job, error)

    def _start_in_threads(self, jobs: list[Job], work_of: Callable[[Job], Callable[[], None]]) -> None:
        if self._executor is None:
            try:
                self._pool.submit_all(map(work_of, jobs))
            except RuntimeError as error:
                self._on_end(error)
            return
        for job in jobs:
            try:
                self._executor.submit(work_of(job)).add_done_callback(functools.partial(self._check_run, job))
            except Exception as error:  # For example, the executor is shut down.
                self.abort(job, error)

    def _check_run(self, job: Job, future: Future[None]) -> None:
        """An executor drops its queue when it is shut down or broken."""
        if future.cancelled():
            self.abort(job, RuntimeError("the executor has cancelled a handler"))
        elif error := future.exception():
            self.abort(job, error)


def _run_on_loop(jobs: list[Job]) -> None:
    for job in jobs:
        job.run_on_loop()
