"""The life of a worker: it opens one stream after the other, watches each, and stops."""

import atexit
import contextlib
import itertools
import math
import os
import queue
import threading
import time
import uuid
from concurrent.futures import Executor

import grpc

from .._connection import Connection
from .._errors import SeriatimError, require
from .._log import log
from .._threads import start_thread
from .._time import pause_seconds
from .._transport.link import Link
from .._transport.silence import HEARTBEAT_LATE_SECONDS
from .._transport.status import is_refusal
from .._worker_status import WorkerState, WorkerStatus
from ..v1 import work_pb2 as api
from .dispatcher import Dispatcher
from .job import Setup
from .stream import Stream, wait_for_ends

SILENCE_SECONDS_MAX = 5
TICK_SECONDS = 0.1
CLEANUP_SECONDS_MAX = 2  # For cancelled handlers, after the time limit of a stop.
UNSTARTED_SECONDS_MAX = 1
STEPS_IN_BATCH = "a subscription with steps can't be handled in batches, so use `worker`"


class Session:
    """One thread runs `serve`. Tasks and results do not pass through that thread."""

    def __init__(self, link: Link):
        self.status = WorkerStatus(WorkerState.DISCONNECTED)
        self.streams = 0  # Those that a node has accepted.
        self.has_ended = False
        self.changed = threading.Condition()  # It guards and announces the three above.
        self.refuses_steps = False
        self._has_refused = False
        self._link = link
        self._id = uuid.uuid4()
        self._process = os.getpid()
        self._stream_numbers = itertools.count(1)
        # It has streams that have ended, and fatal errors. None only wakes the thread.
        self._events: queue.SimpleQueue[object] = queue.SimpleQueue()
        self._stream: Stream | None = None
        self._setup: Setup | None = None
        self._stop_by = math.inf
        self._failures = 0

    def stop(self, timeout: float) -> None:
        """It takes no lock, so a signal handler can call it. A later call can only hurry."""
        self._stop_by = min(self._stop_by, time.monotonic() + min(timeout, threading.TIMEOUT_MAX))
        if self._setup:
            self._setup.is_stopping = True
        if stream := self._stream:
            stream.stop()
        self._events.put(None)

    def abandon(self) -> Stream | None:
        """Ends the worker with CLOSED, and takes no lock. Gives the stream for `wait_for_ends`."""
        self._events.put(SeriatimError("CLOSED", "the client is closed"))
        return self._leave()

    def serve(self, opening: api.WorkOpen, setup: Setup, executor: Executor | None, stop_timeout: float) -> None:
        self._opening, self._setup = opening, setup
        self._name = setup.name
        self._dispatcher = Dispatcher(setup, opening.concurrency, executor, self._events.put)
        atexit.register(self._leave_at_exit)
        try:
            while self._stop_by == math.inf and not self._dispatcher.has_crashed:
                until = time.monotonic() + self._connect()
                while self._stop_by == math.inf and time.monotonic() < until:
                    self._tick(None)
            if self._has_refused:
                text = "the subscription has steps, so give `state` or `reply` to `Topic.subscription`"
                raise SeriatimError("INVALID_SUBSCRIPTION", STEPS_IN_BATCH if setup.is_batch else text)
        except KeyboardInterrupt:
            self._stop_by = -math.inf
            raise
        except Exception as error:
            log.error("%s has ended: %s", self._name, error)
            raise
        finally:
            atexit.unregister(self._leave_at_exit)
            self._finish(stop_timeout)

    def _leave(self) -> Stream | None:
        """Tells the node that the worker gives up its tasks, and has not crashed."""
        stream, loop = self._stream, self._setup and self._setup.loop
        if stream is None or self._process != os.getpid():
            return None
        if loop and not loop.is_running():  # A handler's `sys.exit` ends the loop. That is a crash.
            return None
        stream.leave()
        return stream

    def _leave_at_exit(self) -> None:
        if stream := self._leave():
            self.stop(0)
            wait_for_ends([stream])

    def _finish(self, stop_timeout: float) -> None:
        """Waits for the handlers that still run."""
        if self._stop_by == math.inf:
            self.stop(stop_timeout)
        until = max(self._stop_by, time.monotonic() + CLEANUP_SECONDS_MAX)
        try:
            while self._dispatcher.running and self._stop_by > -math.inf and time.monotonic() < until:
                with contextlib.suppress(queue.Empty):
                    self._events.get(timeout=TICK_SECONDS)
                until = min(until, max(self._stop_by, time.monotonic() + CLEANUP_SECONDS_MAX))
        finally:
            self._dispatcher.close()
            with self.changed:
                self.has_ended = True
                self.status = WorkerStatus(WorkerState.STOPPED, error=self.status.error)
                self.changed.notify_all()

    def _connect(self) -> float:
        """Works on one stream until it ends. Returns the pause before the next stream."""
        streams = self.streams
        try:
            with self._link.connect(may_lack_method=True) as node, self._link.place_stream(node) as place:
                name = f"{self._id}/{next(self._stream_numbers)}"
                stream = self._stream = Stream(place, self._opening, name, self._dispatcher.free_slots())
                try:
                    self._dispatcher.attach(stream)
                    start_thread(self._read, stream)
                    self._watch(node, stream)
                finally:
                    self._end_stream(stream)
        except SeriatimError as error:
            self._disconnect(error)
            # A node ends the stream of a revoked token. The supplier may have a new one.
            is_revoked = error.code == "UNAUTHENTICATED" and self.streams > streams
            if not (
                error.retryable or error.code == "INTERNAL" or (is_revoked and self._link.credentials.has_supplier)
            ):
                raise
            if self._failures == 0:
                log.warning("%s has no stream: %s", self._name, error)
            self._failures += 1
            return error.retry_after_seconds + pause_seconds(self._failures)
        return pause_seconds(0)

    def _end_stream(self, stream: Stream) -> None:
        try:
            self._dispatcher.detach()
            if self._leave():
                wait_for_ends([stream])
        finally:
            stream.close()
            self._disconnect(None)

    def _watch(self, node: Connection, stream: Stream) -> None:
        """Returns when the stream has ended in order, or the time limit of a stop is over."""
        patience = min(UNSTARTED_SECONDS_MAX, self._opening.task_timeout_ms / 2000 or math.inf)
        silent_seconds, responses, now = 0.0, 0, time.monotonic()
        while self._tick(stream):
            require(not self._link.is_closed, "the client is closed", "CLOSED")
            before, now = now, time.monotonic()
            if self._stop_by < math.inf:  # The stop can be older than the stream.
                stream.stop()
            if now > self._stop_by:
                log.warning("the stop timed out, so the worker cancels %d tasks", len(stream.jobs))
                return
            # A longer tick means that a handler has held the GIL, or that the process was paused.
            silent_seconds += min(now - before, TICK_SECONDS)
            if stream.responses != responses:
                responses, silent_seconds = stream.responses, -stream.extra_wait_seconds
            self._check_silence(node, stream, silent_seconds)
            self._dispatcher.give_back_before(stream, now - patience + min(TICK_SECONDS, patience / 2))
        if is_refusal(stream.call):
            self._link.silence.heard(node.endpoint)
        if not stream.has_left and isinstance(stream.call, grpc.RpcError) and stream.call.code() != grpc.StatusCode.OK:
            raise stream.call

    def _check_silence(self, node: Connection, stream: Stream, silent_seconds: float) -> None:
        is_late = silent_seconds > HEARTBEAT_LATE_SECONDS
        if silent_seconds > SILENCE_SECONDS_MAX or (is_late and self._link.silence.is_silent(node.endpoint)):
            error = SeriatimError("PEER_UNREACHABLE", f"{node.endpoint} is silent", True)
            self._link.leave(node, error)
            stream.close()
            raise error

    def _tick(self, stream: Stream | None) -> bool:
        """Waits for an event, at most for a tick. Returns False when `stream` has ended."""
        self._dispatcher.warn_of_hung_handlers()
        try:
            event = self._events.get(timeout=TICK_SECONDS)
        except queue.Empty:
            return True
        if isinstance(event, BaseException):
            raise event
        return stream is None or event is not stream

    def _read(self, stream: Stream) -> None:
        may_refuse = self.refuses_steps  # The first task shows whether the subscription has steps.
        try:
            for response in stream.call:
                stream.extra_wait_seconds = response.extra_wait_ms / 1000
                stream.responses += 1
                self._link.silence.heard(stream.endpoint)
                if stream.responses == 1 or response.HasField("status"):
                    self._note_status(stream, tuple(response.status.missing_partitions))
                if may_refuse and response.tasks and (may_refuse := response.tasks[0].can_park):
                    self._refuse(stream, response)
                else:
                    self._dispatcher.receive(stream, response)
        except grpc.RpcError:
            pass  # The watching thread asks the call for its status.
        except Exception as error:
            self._events.put(error)
            stream.close()  # Without a stop, because a message may have used up the memory.
        self._events.put(stream)

    def _refuse(self, stream: Stream, response: api.WorkResponse) -> None:
        """Stops in order, because a broken stream would count as a failure of the messages."""
        self._has_refused = True
        for task in response.tasks:
            stream.give_back(task.id)
        self.stop(CLEANUP_SECONDS_MAX)

    def _note_status(self, stream: Stream, missing: tuple[int, ...]) -> None:
        with self.changed:
            if stream is not self._stream:
                return
            self.status = WorkerStatus(WorkerState.PARTIAL if missing else WorkerState.CONNECTED, missing)
            self.streams += stream.responses == 1
            self.changed.notify_all()
        failures, self._failures = self._failures, 0
        if failures:
            log.info("%s has a stream again", self._name)

    def _disconnect(self, error: SeriatimError | None) -> None:
        with self.changed:
            self._stream = None
            self.status = WorkerStatus(WorkerState.DISCONNECTED, error=error)
