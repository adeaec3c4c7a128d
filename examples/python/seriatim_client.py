r"""Deprecated: new programs use the package in clients/python. See docs/clients/python.md.

This small producer and worker is frozen. It stays for the programs that copy it.

It needs `seriatim.v1`. Install the package, or install grpcio-tools and run:

    python -m grpc_tools.protoc -I $CLONE/proto --python_out=. --grpc_python_out=. \
        $CLONE/proto/seriatim/v1/*.proto

A program can use both, and move to the package step by step. In the package:

- `Producer` and `Worker` take a `Client`. One address is enough.
- `send` returns a list of receipts. After 30 s of retries, the code is DEADLINE.
- A failed send can halt its group.
- A handler gets a task, with the event `cancelled` in place of `lost`.
- `concurrency` counts the handlers of the whole worker, not those for each node.
- A token without TLS goes only to loopback, unless you allow more.
- Ctrl-C and SIGTERM stop the worker gracefully.
"""
import collections
import contextlib
import itertools
import logging
import os
import pathlib
import queue
import random
import re
import socket
import threading
import time
import uuid

import grpc
from seriatim.v1 import broker_pb2 as api
from seriatim.v1 import broker_pb2_grpc, message_pb2, subscription_pb2_grpc
from seriatim.v1 import subscription_pb2 as sub

log = logging.getLogger("seriatim")

CHANNEL_OPTIONS = [
    # Notice a frozen node within 2 s, also on an idle stream.
    ("grpc.keepalive_time_ms", 500),
    ("grpc.keepalive_timeout_ms", 1000),
    ("grpc.http2.ping_timeout_ms", 1000),
    ("grpc.http2.max_pings_without_data", 0),
    # Find a restarted node within 1 s.
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1000),
]
RETRY_STATUSES = ("UNAVAILABLE", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED")
RETRY_SECONDS = 30
ATTEMPT_SECONDS = 5
TICK_SECONDS = 0.25
# A node that does not answer a resume in this time may be frozen, so the next one is asked.
RESUME_SECONDS = 0.5
# Above this number a producer takes a new id, and a worker forgets its oldest token.
GROUPS_MAX = 100_000
SUBSCRIPTION_BACKOFF = 0xFFFFFFFF

# `lost` is a threading.Event. It is set if another worker may have the group by now.
# `headers` is a dict of texts. Bytes that are not UTF-8 are kept with "surrogateescape".
Message = collections.namedtuple("Message", "group sequence value attempt partition offset lost headers")


class SeriatimError(Exception):
    """A call failed. `unknown` is true if it may have taken effect all the same.

    With LIMIT_EXCEEDED, `retry_after_seconds` says how long to wait. Otherwise it is 0.
    """

    def __init__(self, code, text, unknown=False, retry_after_seconds=0):
        super().__init__(f"{code}: {text}")
        self.code, self.unknown, self.retry_after_seconds = code, unknown, retry_after_seconds


class Reject(Exception):
    """A handler raises this if no further attempt can help."""


class Producer:
    """Sends one message at a time; a retry never stores it twice. Use one for each thread.

    A secured cluster needs `token` and `tls`: the authority's file, or True for public authorities.
    """

    def __init__(self, endpoints, *, token=None, tls=None):
        self._nodes = _Nodes(endpoints, _Credentials(token, tls))
        self._identity, self._sent = None, {}

    def send(self, topic, group, value, expected_sequence=None, *, headers=None):
        """Stores `value` (bytes), and returns its sequence in the group. Raises SeriatimError.

        `expected_sequence`: store it only if the group has exactly so many messages.
        `headers`: a dict of texts, for example with a "traceparent".
        """
        message = message_pb2.Message(message_group=group, value=value)
        for name, text in (headers or {}).items():
            message.headers.add(name=name, value=text.encode(errors="surrogateescape"))
        try:
            return self._send(topic, group, message, expected_sequence)
        except SeriatimError as error:
            if error.unknown or error.code not in ("WRITER_UNKNOWN", "SEQUENCE_GAP"):
                raise
        # The group has forgotten this producer, and nothing was stored: try with a new id.
        return self._send(topic, group, message, expected_sequence)

    def _send(self, topic, group, message, expected_sequence):
        if self._identity is None or len(self._sent) >= GROUPS_MAX:
            self._identity = self._nodes.call("InitProducer", api.InitProducerRequest())
            self._sent = {}
        # The id is kept only after a success, so a sequence never stands for two messages.
        identity, self._identity = self._identity, None
        sequence = self._sent.get((topic, group), 0) + 1
        request = api.OrderedProduceRequest(
            topic=topic,
            producer_id=identity.producer_id,
            producer_epoch=identity.epoch,
            run_lengths=[1],
            run_sequences=[sequence],
            run_expected_sequences=[] if expected_sequence is None else [expected_sequence + 1],
            messages=[message],
        )
        response = self._nodes.call("OrderedProduce", request)
        for error in response.partition_errors:
            raise SeriatimError(error.code, error.message, not error.not_applied)
        self._identity, self._sent[topic, group] = identity, sequence
        return response.sequences[0]


class Worker:
    """Calls `handler(message)` for each message. If it raises, the message comes again.

    Handlers run in threads, each for another group: up to `concurrency` for each node.
    `token` and `tls` are the same as for a Producer.
    """

    def __init__(self, endpoints, topic, subscription, handler, concurrency=4, *, token=None, tls=None):
        self.credentials = _Credentials(token, tls)
        host = re.sub(r"[^A-Za-z0-9._-]", "-", socket.gethostname())[:100]
        self.names = {"topic": topic, "subscription": subscription, "consumer": f"{host}-{os.getpid()}"}
        self.stubs, self.stopping, self.failure = {}, threading.Event(), None
        self._endpoints, self._handler, self._concurrency = endpoints, handler, concurrency
        self._changed = threading.Condition()
        self._busy, self._tokens, self._down = set(), collections.OrderedDict(), set()

    def run(self):
        """Returns after `stop`, when running handlers have ended. Raises SeriatimError."""
        nodes = _Nodes(self._endpoints, self.credentials)
        for node in nodes.call("DescribeCluster", api.DescribeClusterRequest()).nodes:
            channel = self.credentials.channel(node.address)
            self.stubs[node.address] = subscription_pb2_grpc.SubscriptionsStub(channel)
        sessions = [_Session(self, home) for home in self.stubs for _ in range(self._concurrency)]
        for thread in [_start(session.run) for session in sessions]:
            # If another thread takes a signal, its handler runs only when this thread wakes.
            while thread.is_alive():
                thread.join(TICK_SECONDS)
        if self.failure is not None:
            raise self.failure

    def stop(self):
        """Takes no more messages. A signal handler may call it."""
        self.stopping.set()

    def report(self, address, error):
        """Logs once that a node is gone, and once that it is back."""
        with self._changed:
            if error is not None and address not in self._down:
                log.warning("no connection to %s, trying again (%s)", address, error)
                self._down.add(address)
            elif error is None and address in self._down:
                log.warning("connected to %s again", address)
                self._down.remove(address)

    def handle(self, message, token):
        """Runs the handler. Returns how to settle the message, and the reason."""
        # Messages without a group are one group in each partition.
        key = message.group or message.partition
        # An old and a new leader may both deliver a group. The higher token wins.
        with self._changed:
            self._changed.wait_for(lambda: key not in self._busy)
            if token < self._tokens.get(key, token) or message.lost.is_set():
                return sub.SETTLEMENT_KIND_RELEASE, None
            self._busy.add(key)
            self._tokens[key] = token
            self._tokens.move_to_end(key)
            if len(self._tokens) > GROUPS_MAX:
                self._tokens.popitem(last=False)
        try:
            self._handler(message)
            return sub.SETTLEMENT_KIND_ACK, None
        except BaseException as error:
            log.exception("message %d of %s failed, attempt %d", message.sequence, key, message.attempt)
            kind = sub.SETTLEMENT_KIND_REJECT if isinstance(error, Reject) else sub.SETTLEMENT_KIND_NACK
            return kind, repr(error)[:250]
        finally:
            with self._changed:
                self._busy.remove(key)
                self._changed.notify_all()


class _Lease:
    """One message, from its delivery until the answer to its settlement."""

    def __init__(self, response):
        found = response.messages[0]
        self.message = Message(
            found.message_group, response.run_sequences[0], found.value, response.run_attempts[0],
            response.partition, response.run_offsets[0], threading.Event(),
            {one.name: one.value.decode(errors="surrogateescape") for one in found.headers},
        )
        self.route_epoch, self.size = response.run_route_epochs[0], found.ByteSize()
        self.token = (response.token_epoch, response.run_token_counters[0])
        self.thread, self.outcome = None, None

    def settlement(self, kind, reason=None):
        return sub.ConsumeRequest(
            settle_kinds=[kind],
            settle_partitions=[self.message.partition],
            settle_token_epochs=[self.token[0]],
            settle_token_counters=[self.token[1]],
            settle_sequences=[self.message.sequence],
            settle_milliseconds=[SUBSCRIPTION_BACKOFF if kind == sub.SETTLEMENT_KIND_NACK else 0],
            settle_reasons=[] if reason is None else [reason],
        )

    def resume_fields(self):
        acknowledged = self.outcome is not None and self.outcome[0] == sub.SETTLEMENT_KIND_ACK
        return {
            "resume_groups": [self.message.group],
            "resume_partitions": [self.message.partition],
            "resume_route_epochs": [self.route_epoch],
            "resume_token_epochs": [self.token[0]],
            "resume_token_counters": [self.token[1]],
            "resume_sequences": [self.message.sequence],
            "resume_head_offsets": [0 if acknowledged else self.message.offset + 1],
            "resume_head_attempts": [0 if acknowledged else self.message.attempt],
            "resume_settled_sequences": [0],
        }


class _Session:
    """Takes one message at a time from its home node. If that node fails, it resumes elsewhere."""

    def __init__(self, worker, home):
        self._worker, self._home, self._id = worker, home, uuid.uuid4().hex
        self._lease, self._stream, self._give_up_at = None, None, 0

    def run(self):
        addresses = itertools.cycle(self._worker.stubs)
        while self._lease is not None or not self._worker.stopping.is_set():
            address = self._home if self._lease is None else next(addresses)
            retry_after_seconds = 0
            try:
                self._consume(address)
            except grpc.RpcError as cause:
                error, retry = _error_of(cause)
                retry_after_seconds = error.retry_after_seconds
                if retry:
                    self._worker.report(address, error)
                else:
                    self._worker.failure, self._give_up_at = error, 0
                    self._worker.stop()
            finally:
                self._stream.close()
            if self._lease is not None and time.monotonic() > self._give_up_at:
                self._lose()
            time.sleep(max(retry_after_seconds, 0.2 if self._lease is None else 0.02))

    def _consume(self, address):
        resuming = self._lease is not None
        fields = self._lease.resume_fields() if resuming else {}
        opening = sub.ConsumeOpen(session=self._id, **self._worker.names, **fields)
        self._stream = stream = _Stream(self._worker, address)
        stream.send(sub.ConsumeRequest(open=opening, credit_messages=int(not resuming), credit_bytes=1 << 20))
        if resuming:
            if self._resume() and self._settle():
                stream.leave()
            return
        while not self._worker.stopping.is_set():
            response = stream.receive()
            if response.events:
                self._worker.report(address, None)
            if not response.messages:
                continue
            self._lease = lease = _Lease(response)
            lease.thread = _start(self._handle, lease, (response.generation, lease.route_epoch, *lease.token))
            if not self._settle():
                return
            stream.send(sub.ConsumeRequest(credit_messages=1, credit_bytes=lease.size))
        stream.leave()

    def _handle(self, lease, token):
        lease.outcome = self._worker.handle(lease.message, token)
        self._stream.wake()

    def _resume(self):
        """Returns whether this node continues the lease."""
        deadline = time.monotonic() + RESUME_SECONDS
        while time.monotonic() < deadline:
            for event in self._stream.receive().events:
                if event.kind == sub.CONSUME_EVENT_KIND_HELD:
                    self._lease.token = (event.token_epoch, event.token_counter)
                    return True
                if self._is_gone(event):
                    return False
        return False

    def _settle(self):
        """Extends the lease until the handler ends, and settles. False: this node can't do that."""
        lease, stream, row, extended_at = self._lease, self._stream, None, time.monotonic()
        while True:
            self._give_up_at = time.monotonic() + RETRY_SECONDS
            if lease.outcome is None and time.monotonic() - extended_at >= TICK_SECONDS:
                extended_at = time.monotonic()
                stream.send(lease.settlement(sub.SETTLEMENT_KIND_EXTEND))
            elif lease.outcome is not None and row is None:
                row = stream.send(lease.settlement(*lease.outcome))
                if lease.outcome[0] != sub.SETTLEMENT_KIND_ACK:
                    break  # A failure is never sent again, because it could count twice.
            response = stream.receive()
            if any(self._is_gone(event) for event in response.events) or row in response.refused_rows:
                return False
            if row is not None and response.settled_rows >= row:
                break
        self._lease = None
        return True

    def _is_gone(self, event):
        """True if the event says that this node does not have the lease."""
        if event.partition != self._lease.message.partition:
            return False
        token = (event.token_epoch, event.token_counter)
        if event.kind != sub.CONSUME_EVENT_KIND_LEASE_LOST or token != self._lease.token:
            return event.kind == sub.CONSUME_EVENT_KIND_LEADER_CHANGED
        if event.code != "NOT_LEADER":
            self._give_up_at = 0
        return True

    def _lose(self):
        lease, self._lease = self._lease, None
        if lease.outcome is None:
            log.warning("lost the lease of %s; another worker may get it now", lease.message.group)
        lease.message.lost.set()
        lease.thread.join()


class _Stream:
    """A Consume stream whose reader never waits longer than a tick."""

    def __init__(self, worker, address):
        self._requests, self._responses, self._rows = queue.Queue(), queue.Queue(), 0
        self._stopping, metadata = worker.stopping, worker.credentials.metadata
        self._call = worker.stubs[address].Consume(iter(self._requests.get, None), metadata=metadata)
        self._reader = _start(self._read)

    def send(self, request):
        """Returns the number of the last settlement."""
        request.closing = self._stopping.is_set()  # From then on, a kill counts against no message.
        self._rows += len(request.settle_kinds)
        self._requests.put(request)
        return self._rows

    def receive(self):
        """Returns the next response, or an empty one. Raises the error that ended the stream."""
        try:
            response = self._responses.get(timeout=TICK_SECONDS)
        except queue.Empty:
            return sub.ConsumeResponse()
        if isinstance(response, grpc.RpcError):
            raise response
        return response

    def wake(self):
        self._responses.put(sub.ConsumeResponse())

    def leave(self):
        self.send(sub.ConsumeRequest(leave=True))
        self._reader.join(ATTEMPT_SECONDS)

    def close(self):
        self._call.cancel()
        self._requests.put(None)

    def _read(self):
        with contextlib.suppress(grpc.RpcError):
            for response in self._call:
                self._responses.put(response)
        # A call that has ended is its own error.
        self._responses.put(self._call)


class _Nodes:
    """Asks one node after the other until one answers. Any node takes any call."""

    def __init__(self, endpoints, credentials):
        self._metadata = credentials.metadata
        channels = [credentials.channel(address) for address in endpoints]
        self._stubs = itertools.cycle([broker_pb2_grpc.BrokerStub(one) for one in channels])
        self._stub = next(self._stubs)

    def call(self, name, request):
        deadline, unknown = time.monotonic() + RETRY_SECONDS, False
        while True:
            try:
                return getattr(self._stub, name)(request, timeout=ATTEMPT_SECONDS, metadata=self._metadata)
            except grpc.RpcError as cause:
                error, retry = _error_of(cause)
            unknown = error.unknown = unknown or error.unknown
            if not retry or time.monotonic() + error.retry_after_seconds > deadline:
                raise error
            self._stub = next(self._stubs)
            time.sleep(error.retry_after_seconds + random.uniform(0.02, 0.2))


class _Credentials:
    """Opens channels, and has the header that each call must carry."""

    def __init__(self, token, tls):
        # gRPC's call credentials need TLS. A plain header also works behind a service mesh.
        self.metadata = [("authorization", f"Bearer {token.strip()}")] if token else []
        self._tls = None
        if tls:
            self._tls = grpc.ssl_channel_credentials(None if tls is True else pathlib.Path(tls).read_bytes())

    def channel(self, address):
        if self._tls is None:
            return grpc.insecure_channel(address, CHANNEL_OPTIONS)
        return grpc.secure_channel(address, self._tls, CHANNEL_OPTIONS)


def _start(function, *args):
    thread = threading.Thread(target=function, args=args, daemon=True)
    thread.start()
    return thread


def _error_of(cause):
    """Returns the SeriatimError of a failed call, and whether to try again."""
    trailers = dict(cause.trailing_metadata() or ())
    code = trailers.get("seriatim-code", "PEER_UNREACHABLE")
    retry = code in ("PEER_UNREACHABLE", "SESSION_REPLACED") or cause.code().name in RETRY_STATUSES
    unknown = trailers.get("seriatim-outcome") != "not-applied"
    retry_after_seconds = int(trailers.get("seriatim-retry-after-ms", 0)) / 1000
    error = SeriatimError(code, cause.details(), unknown, retry_after_seconds)
    return error, retry and code != "TOO_MANY_GROUPS"
