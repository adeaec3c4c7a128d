"""A small producer and worker, made to be copied into your project. See docs/python.md."""
import collections
import itertools
import logging
import queue
import random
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
# Above this number a producer takes a new id, and a worker forgets its oldest token.
GROUPS_MAX = 100_000
SUBSCRIPTION_BACKOFF = 0xFFFFFFFF

Message = collections.namedtuple("Message", "group sequence value attempt partition offset")


class SeriatimError(Exception):
    """A call failed. `unknown` is true if it may have taken effect all the same."""

    def __init__(self, code, text, unknown=False):
        super().__init__(f"{code}: {text}")
        self.code, self.unknown = code, unknown


class Reject(Exception):
    """A handler raises this if no further attempt can help."""


class Producer:
    """Sends one message at a time; a retry never stores it twice. Use one for each thread."""

    def __init__(self, endpoints):
        self._nodes = _Nodes(endpoints)
        self._identity, self._sent = None, {}

    def send(self, topic, group, value, expected_sequence=None):
        """Stores `value` (bytes), and returns its sequence in the group. Raises SeriatimError.

        `expected_sequence`: store it only if the group has exactly so many messages.
        """
        try:
            return self._send(topic, group, value, expected_sequence)
        except SeriatimError as error:
            if error.unknown or error.code not in ("WRITER_UNKNOWN", "SEQUENCE_GAP"):
                raise
        # The group has forgotten this producer, and nothing was stored: try with a new id.
        return self._send(topic, group, value, expected_sequence)

    def _send(self, topic, group, value, expected_sequence):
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
            messages=[message_pb2.Message(message_group=group, value=value)],
        )
        response = self._nodes.call("OrderedProduce", request)
        for error in response.partition_errors:
            raise SeriatimError(error.code, error.message, not error.not_applied)
        self._identity, self._sent[topic, group] = identity, sequence
        return response.sequences[0]


class Worker:
    """Calls `handler(message)` for each message. If it raises, the message comes again.

    There is one thread for each node, so handlers of different groups run at the same time.
    """

    def __init__(self, endpoints, topic, subscription, handler):
        session = uuid.uuid4().hex
        self._open = sub.ConsumeOpen(
            topic=topic, subscription=subscription, consumer=f"python-{session[:8]}", session=session
        )
        self._endpoints, self._handler = endpoints, handler
        self._stopping, self._failure = threading.Event(), None
        self._changed = threading.Condition()
        self._busy, self._tokens = set(), collections.OrderedDict()

    def run(self):
        """Returns after `stop`, when running handlers have ended. Raises SeriatimError."""
        nodes = _Nodes(self._endpoints).call("DescribeCluster", api.DescribeClusterRequest()).nodes
        threads = [
            threading.Thread(target=self._serve, args=(node.address,), daemon=True) for node in nodes
        ]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        if self._failure is not None:
            raise self._failure

    def stop(self):
        """Takes no more messages. A signal handler may call it."""
        self._stopping.set()

    def _serve(self, address):
        stub = subscription_pb2_grpc.SubscriptionsStub(grpc.insecure_channel(address, CHANNEL_OPTIONS))
        reported = False
        while not self._stopping.is_set():
            stream = _Stream(self._open, self._stopping)
            try:
                for response in stub.Consume(stream.requests()):
                    reported = False
                    stream.response = response if response.messages else None
                    if response.messages and not self._stopping.is_set():
                        stream.settle(*self._handle(response))
                    stream.response = None
            except grpc.RpcError as cause:
                error, retry = _error_of(cause)
                if not retry:
                    self._failure = error
                    self.stop()
                elif not reported:
                    log.warning("no connection to %s, trying again (%s)", address, error.code)
                reported = True
            finally:
                stream.ended = True
            self._stopping.wait(0.2)

    def _handle(self, response):
        """Handles the one message of a response. Returns how to settle it, and the reason."""
        found = response.messages[0]
        group = found.message_group
        message = Message(
            group, response.run_sequences[0], found.value,
            response.run_attempts[0], response.partition, response.run_offsets[0],
        )
        # Messages without a group are one group in each partition.
        key = group or response.partition
        token = (
            response.generation, response.run_route_epochs[0],
            response.token_epoch, response.run_token_counters[0],
        )
        # An old and a new leader may both deliver a group. The higher token wins.
        with self._changed:
            self._changed.wait_for(lambda: key not in self._busy)
            if token < self._tokens.get(key, token):
                return sub.SETTLEMENT_KIND_RELEASE, None
            self._busy.add(key)
            self._tokens[key] = token
            self._tokens.move_to_end(key)
            if len(self._tokens) > GROUPS_MAX:
                self._tokens.popitem(last=False)
        try:
            self._handler(message)
            return sub.SETTLEMENT_KIND_ACK, None
        except Exception as error:
            log.exception("message %d of %s failed, attempt %d", message.sequence, group, message.attempt)
            kind = sub.SETTLEMENT_KIND_REJECT if isinstance(error, Reject) else sub.SETTLEMENT_KIND_NACK
            return kind, repr(error)[:250]
        finally:
            with self._changed:
                self._busy.remove(key)
                self._changed.notify_all()


class _Stream:
    """The requests of one stream. The node has credit for one message at a time."""

    def __init__(self, opening, stopping):
        self._stopping, self._queue = stopping, queue.Queue()
        self._queue.put(sub.ConsumeRequest(open=opening, credit_messages=1, credit_bytes=1 << 20))
        self.response = None  # its message is being handled
        self.ended = False

    def settle(self, kind, reason):
        request = _settlement(self.response, kind, reason)
        request.credit_messages = 1
        request.credit_bytes = self.response.messages[0].ByteSize()
        self._queue.put(request)

    def requests(self):
        """Also extends the lease of a slow handler, and leaves after the last settlement."""
        while not self.ended:
            try:
                yield self._queue.get(timeout=0.3)
            except queue.Empty:
                # In this order: no handler begins after `stop`.
                stopping, response = self._stopping.is_set(), self.response
                if response is not None:
                    yield _settlement(response, sub.SETTLEMENT_KIND_EXTEND, None)
                elif stopping and self._queue.empty():
                    yield sub.ConsumeRequest(leave=True)
                    return


class _Nodes:
    """Asks one node after the other until one answers. Any node takes any call."""

    def __init__(self, endpoints):
        channels = [grpc.insecure_channel(address, CHANNEL_OPTIONS) for address in endpoints]
        self._stubs = itertools.cycle([broker_pb2_grpc.BrokerStub(one) for one in channels])
        self._stub = next(self._stubs)

    def call(self, name, request):
        deadline, unknown = time.monotonic() + RETRY_SECONDS, False
        while True:
            try:
                return getattr(self._stub, name)(request, timeout=ATTEMPT_SECONDS)
            except grpc.RpcError as cause:
                error, retry = _error_of(cause)
            unknown = error.unknown = unknown or error.unknown
            if not retry or time.monotonic() > deadline:
                raise error
            self._stub = next(self._stubs)
            time.sleep(random.uniform(0.02, 0.2))


def _settlement(response, kind, reason):
    return sub.ConsumeRequest(
        settle_kinds=[kind],
        settle_partitions=[response.partition],
        settle_token_epochs=[response.token_epoch],
        settle_token_counters=[response.run_token_counters[0]],
        settle_sequences=[response.run_sequences[0]],
        settle_milliseconds=[SUBSCRIPTION_BACKOFF if kind == sub.SETTLEMENT_KIND_NACK else 0],
        settle_reasons=[] if reason is None else [reason],
    )


def _error_of(cause):
    """Returns the SeriatimError of a failed call, and whether to try again."""
    trailers = dict(cause.trailing_metadata() or ())
    code = trailers.get("seriatim-code", "PEER_UNREACHABLE")
    retry = code == "PEER_UNREACHABLE" or cause.code().name in RETRY_STATUSES
    error = SeriatimError(code, cause.details(), trailers.get("seriatim-outcome") != "not-applied")
    return error, retry and code != "TOO_MANY_GROUPS"
