"""A node in the test's process. It keeps the rules for runs, and a test scripts its faults."""

import contextlib
import itertools
import os
import queue
import subprocess
import sys
import threading
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc
import pytest

from seriatim import Client
from seriatim._transport import link
from seriatim._working import session
from seriatim.testing import TestBroker
from seriatim.v1 import (
    broker_pb2 as api,
    broker_pb2_grpc,
    message_pb2,
    subscription_pb2,
    subscription_pb2_grpc,
    work_pb2,
    work_pb2_grpc,
)

WAIT = 30  # This limit only detects a hang.


def refuse(context, code, outcome="not-applied", **more):
    more = {f"seriatim-{name.replace('_', '-')}": text for name, text in more.items()}
    context.set_trailing_metadata(tuple({"seriatim-code": code, "seriatim-outcome": outcome, **more}.items()))
    context.abort(grpc.StatusCode.UNAVAILABLE, "refused")


def lose(context):
    context.abort(grpc.StatusCode.UNAVAILABLE, "a proxy lost the answer")


def failure(future):
    error = future.exception(WAIT)
    return error.code, error.outcome


class Held:
    """A handler that runs until the test releases it, even if it is cancelled."""

    def __init__(self):
        self.calls = queue.Queue()

    def __call__(self, task):
        release = threading.Event()
        self.calls.put((task, release))
        assert release.wait(WAIT)

    def next(self):
        return self.calls.get(timeout=WAIT)


class Stream:
    """The node's end of a Work stream."""

    def __init__(self, requests):
        self.opening, self.responses, self.requests = next(requests).open, queue.Queue(), queue.Queue()
        self.has_ended = threading.Event()
        threading.Thread(target=self._read, args=(requests,), daemon=True).start()

    def _read(self, requests):
        with contextlib.suppress(grpc.RpcError):
            for request in requests:
                self.requests.put(request)
        self.has_ended.set()
        self.responses.put(None)

    def give(self, number, group, *values, **fields):
        places = range(1, len(values) + 1)
        headers = [message_pb2.Header(name="traceparent", value=b"\xff")]
        messages = [message_pb2.Message(value=value, headers=headers) for value in values]
        task = work_pb2.Task(id=number, group=group, messages=messages, attempt=1, token={"counter": number}, **fields)
        for column in (task.sequences, task.offsets, task.timestamps_ms):
            column.extend(places)
        self.responses.put(work_pb2.WorkResponse(tasks=[task]))

    def next(self):
        return self.requests.get(timeout=WAIT)

    def result(self):
        [result] = self.next().results
        return result

    def heartbeat(self):
        """When this returns, the worker has handled all earlier responses."""
        self.responses.put(work_pb2.WorkResponse())
        assert self.next() == work_pb2.WorkRequest()

    def status(self, *missing):
        """Sends a heartbeat with a status. Gives the worker's answer."""
        self.responses.put(work_pb2.WorkResponse(status={"missing_partitions": missing}))
        return self.next()

    def end(self, code=None):
        self.responses.put(code)


class Node(broker_pb2_grpc.BrokerServicer, work_pb2_grpc.WorkersServicer, subscription_pb2_grpc.SubscriptionsServicer):
    def __init__(self):
        self.stored, self.runs, self.last = defaultdict(list), {}, defaultdict(int)
        self.requests, self.peers, self.metadata, self.streams = [], [], {}, queue.Queue()
        self.ids, self.lock = itertools.count(1), threading.Lock()
        self.message_bytes_max, self.topic = 1 << 20, api.TopicInfo(name="t")
        # Functions of the context, for the next requests: before and after storing.
        self.before, self.after, self.refused = [], [], {}
        self.connections_max, self.connections = 1_000, set()
        self.states = {}  # By group: bytes, or a code that refuses the read.
        self.merges = []  # Those of each call. The node keeps no field.
        self.report = {"created": True}  # For the Declare calls.
        self.greeting = {}  # The metadata of the last GetCapabilities.
        self.levels = []  # For the next GetCapabilities calls.
        self.feature_level, self.first_of_id = link.FEATURE_LEVEL_MIN, {}
        self.verdicts = []  # The responses to the next shared runs.
        self.partition_counts = []  # For the next DescribeTopic calls.
        # For the next Fetch and AwaitReplies calls: lists of responses, and codes that refuse.
        self.scripts, self.asked, self.reply_check = queue.Queue(), queue.Queue(), None
        self.server = grpc.server(ThreadPoolExecutor(16), options=[("grpc.max_receive_message_length", -1)])
        broker_pb2_grpc.add_BrokerServicer_to_server(self, self.server)
        work_pb2_grpc.add_WorkersServicer_to_server(self, self.server)
        subscription_pb2_grpc.add_SubscriptionsServicer_to_server(self, self.server)
        self.address = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"
        self.server.start()

    def hold(self):
        """Holds the next request. Returns the events for its arrival and its release."""
        arrived, release = threading.Event(), threading.Event()
        self.before.append(lambda _: (arrived.set(), release.wait(WAIT)))
        return arrived, release

    def stream(self):
        return self.streams.get(timeout=WAIT)

    def DescribeCluster(self, request, context):
        return api.DescribeClusterResponse(cluster_id="ours")

    def GetCapabilities(self, request, context):
        self.greeting = dict(context.invocation_metadata())
        if len(self.connections | {context.peer()}) > self.connections_max:
            refuse(context, "LIMIT_EXCEEDED")
        self.connections.add(context.peer())
        level = self.levels.pop(0) if self.levels else self.feature_level
        limits = {"request_bytes_max": 4 << 20, "request_messages_max": 100, "feature_level": level}
        return api.GetCapabilitiesResponse(message_bytes_max=self.message_bytes_max, **limits)

    def ListTopics(self, request, context):
        return api.ListTopicsResponse(topics=[self.topic])

    def DescribeTopic(self, request, context):
        partitions = self.partition_counts.pop(0) if self.partition_counts else 1
        return api.DescribeTopicResponse(topic={"name": request.name, "partitions": partitions})

    def DeclareTopic(self, request, context):
        return api.DeclareTopicResponse(report=self._declare(request, context))

    def DeclareSubscription(self, request, context):
        return subscription_pb2.DeclareSubscriptionResponse(report=self._declare(request, context))

    def _declare(self, request, context):
        self.asked.put(request)
        if self.before:
            self.before.pop(0)(context)
        return self.report

    def InitProducer(self, request, context):
        return api.InitProducerResponse(producer_id=next(self.ids), epoch=1)

    def OpenWriter(self, request, context):
        self.asked.put(request)
        response = api.OpenWriterResponse(producer_id=77, epoch=5, opened=request.previous_epoch == 5)
        for at, group in enumerate(request.groups):
            response.last_producer_sequences.append(self.last[77, group])
            response.last_group_sequences.append(len(self.stored[group]))
            if group == "evicted":
                response.partition_errors.add(code="WRITER_UNKNOWN", message_indexes=[at])
        return response

    def DeleteTopic(self, request, context):
        self.before.pop(0)(context)
        return api.DeleteTopicResponse(unsent_emits=3)

    def Fetch(self, request, context):
        yield from self._play(request, context)

    def AwaitReplies(self, request, context):
        if request.receipts:
            yield from self._play(request, context)
        elif self.reply_check:
            refuse(context, self.reply_check)

    def GetState(self, request, context):
        if isinstance(state := self.states.get(request.group), str):
            refuse(context, state)
        return subscription_pb2.GetStateResponse(state=state)

    def SetState(self, request, context):
        if request.head_sequence > 1:
            refuse(context, "HEAD_CHANGED")
        self.states[request.group] = request.state
        return subscription_pb2.SetStateResponse()

    def MergeStates(self, request, context):
        self.merges.append(list(request.merges))
        if self.before:
            self.before.pop(0)(context)
        results = [{"state": merge.state, "last": True} for merge in request.merges]
        return subscription_pb2.MergeStatesResponse(results=results)

    def CancelMessages(self, request, context):
        self.asked.put(request)
        if self.before:
            self.before.pop(0)(context)
        return subscription_pb2.CancelMessagesResponse(cancelled=2)

    def ListStates(self, request, context):
        state = {"group": request.cursor or "first", "state": b"1"}
        return subscription_pb2.ListStatesResponse(states=[state], next_cursor="" if request.cursor else "second")

    def _play(self, request, context):
        self.asked.put(request)
        for step in self.scripts.get(timeout=WAIT):
            if isinstance(step, str):
                refuse(context, step)
            if step is None:  # The stream stays open.
                ended = threading.Event()
                if context.add_callback(ended.set):  # False: the call has already ended.
                    ended.wait(WAIT)
                return
            yield step

    def OrderedProduce(self, request, context):
        self.requests.append(request)
        self.peers.append(context.peer())
        self.metadata = dict(context.invocation_metadata())
        if self.before:
            self.before.pop(0)(context)
        if any(message.value == b"bad" for message in request.messages):
            refuse(context, "INVALID_MESSAGE")
        if request.run_parts and self.verdicts:
            return self.verdicts.pop(0)
        response, start = api.OrderedProduceResponse(), 0
        columns = (request.run_lengths, request.run_sequences, request.run_expected_sequences)
        ids = request.run_ids or [""] * len(request.run_lengths)
        for length, sequence, expected, run_id in zip(*columns, ids, strict=True):
            run = request.messages[start : start + length]
            with self.lock:
                repeated = self.first_of_id.get(run_id)
                first = repeated or self._store(request.producer_id, sequence, expected, run)
                if run_id and isinstance(first, int):
                    self.first_of_id[run_id] = first
            response.statuses.extend([api.MESSAGE_STATUS_REPEAT if repeated else api.MESSAGE_STATUS_STORED] * length)
            if isinstance(first, str):
                error = response.partition_errors.add(code=first, not_applied=True, message_indexes=[start])
                if first == "ID_REUSED":
                    error.first_receipt.CopyFrom(api.FirstReceipt(partition=1, offset=2, sequence=3, route_epoch=4))
                error.current_sequence, first = len(self.stored[run[0].message_group]), 0
            for column in (response.partitions, response.offsets, response.sequences):
                column.extend(range(first, first + length))
            response.successful_messages += length if first else 0
            start += length
        if self.after:
            self.after.pop(0)(context)
        return response

    def _store(self, producer, sequence, expected, run):
        group, values = run[0].message_group, [message.value for message in run]
        if group in self.refused:
            return self.refused[group]
        if known := self.runs.get((producer, group, sequence)):
            return known[0] if known[1] == values else "REUSED_SEQUENCE"
        if sequence != self.last[producer, group] + 1:
            return "SEQUENCE_GAP"
        first = len(self.stored[group]) + 1
        if expected not in (0, first):
            return "SEQUENCE_CONFLICT"
        self.runs[producer, group, sequence] = (first, values)
        self.last[producer, group] += len(run)
        self.stored[group] += values
        return first

    def Work(self, requests, context):
        stream = Stream(requests)
        stream.peer, stream.metadata = context.peer(), dict(context.invocation_metadata())
        self.streams.put(stream)
        for response in iter(stream.responses.get, None):
            if isinstance(response, str):
                refuse(context, response)
            if isinstance(response, tuple):
                context.abort(*response)
            yield response


@pytest.fixture(autouse=True)
def _predictable(monkeypatch):
    """Clients begin at their first endpoint. The fake node sends a heartbeat only when asked to."""
    monkeypatch.setattr(link, "first_endpoint", lambda _: 0)
    monkeypatch.setattr(session, "SILENCE_SECONDS_MAX", WAIT)


@pytest.fixture
def node():
    node = Node()
    yield node
    node.server.stop(0).wait()


@pytest.fixture(scope="session")
def broker():
    """A real node, by default the one of this repository."""
    os.environ.setdefault("SERIATIM_BIN", str(Path(__file__).parent / "../../../packages/cli/bin/seriatim.js"))
    with TestBroker() as broker:
        yield broker


@pytest.fixture
def client(node):
    with Client(node.address, token="secret") as client:
        yield client


@pytest.fixture
def start(client):
    """Runs a worker in a thread, and gives the future of its end."""
    with ThreadPoolExecutor() as threads:
        yield lambda run, *args: threads.submit(run, *args)
        client.close()


@pytest.fixture
def program(node):
    children = []

    def run(text):
        head = f"import asyncio, sys, seriatim; from seriatim import *; client = Client({node.address!r})\n"
        head += f"seriatim._working.session.SILENCE_SECONDS_MAX = {WAIT}\n"
        # A test runner in the background inherits an ignored SIGINT.
        head += "import signal; signal.signal(signal.SIGINT, signal.default_int_handler)\n"
        environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        children.append(subprocess.Popen([sys.executable, "-c", head + text], env=environment, **pipes))
        return children[-1]

    yield run
    for child in children:
        child.kill()
        child.wait()
