"""One gRPC channel to one endpoint."""

import time
from collections.abc import Callable
from typing import Any

import grpc

from .v1.access_pb2_grpc import AccessStub
from .v1.broker_pb2_grpc import BrokerStub
from .v1.desk_pb2_grpc import DeskStub
from .v1.nodes_pb2_grpc import NodesStub
from .v1.subscription_pb2_grpc import SubscriptionsStub

Metadata = tuple[tuple[str, str], ...]
_STUBS: dict[str, Callable[[grpc.Channel], object]] = {
    "Access": AccessStub,
    "Broker": BrokerStub,
    "Desk": DeskStub,
    "Nodes": NodesStub,
    "Subscriptions": SubscriptionsStub,
}


class Connection:
    """A channel to one endpoint. Each call on it must carry `metadata`."""

    def __init__(self, endpoint: str, channel: grpc.Channel, headers: Callable[[], Metadata]):
        self.endpoint = endpoint
        self.channel = channel
        self.broker = BrokerStub(channel)
        self.dialed_at = time.monotonic()
        self.is_greeted = False
        self.users = 0
        self.streams = 0  # Of workers and readers.
        self.added: list[Connection] = []  # Further channels to the endpoint, for streams only.
        self._headers = headers
        self._stubs: dict[str, object] = {}

    @property
    def metadata(self) -> Metadata:
        """The headers for one call. Each use asks the token supplier."""
        return self._headers()

    def method(self, service: str, name: str) -> Any:
        """Gives a method of a generated stub."""
        if service not in self._stubs:
            self._stubs[service] = _STUBS[service](self.channel)
        return getattr(self._stubs[service], name)
