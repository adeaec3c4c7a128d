"""The client's part in the merge of a new state with the stored one. A node does the rest."""

import json
import re
from typing import Any, NamedTuple

from ._codecs import Codec, is_json_codec, unchecked_bytes
from ._errors import require
from .v1.subscription_pb2 import MergedState, StateMerge

STATE_BYTES_MAX = 64 << 10
READ_BYTES_MAX = 4 * STATE_BYTES_MAX

may_have_fields = re.compile(rb"\s*[{\[]").match


class StoredState(NamedTuple):
    """A stored JSON state that its type writes with other bytes."""

    codec: Codec[Any]
    data: bytes
    read: bytes  # Empty: the type can't write what it has read.

    @classmethod
    def of(cls, codec: Codec[Any], data: bytes, state: Any) -> "StoredState | None":
        """None: there is nothing to keep. Call it before anything can change the decoded state."""
        if not may_have_fields(data):
            return None
        try:
            read = unchecked_bytes(codec, state, data)
        except Exception:  # A step that only reads or replaces the state still works.
            return cls(codec, data, b"")
        return cls(codec, data, read) if read != data and may_have_fields(read) else None

    def merge_with(self, state: bytes) -> "Merge | None":
        """None: the new state is stored as it is. Empty bytes mean that the step has set none."""
        if not state and self._has_generated_values():
            state = self.read
        if not may_have_fields(state) or len(state) > STATE_BYTES_MAX:  # The node refuses the latter.
            return None
        if not (is_json_codec(self.codec) or all(map(_is_json, (self.data, self.read or state, state)))):
            return None
        problem = "the state's type can't write the stored state as it has read it"
        remedy = "replace the state to store exactly the new one"
        require(self.read, f"{problem}; {remedy}", "INVALID_MESSAGE")
        require(len(self.read) <= READ_BYTES_MAX, f"{problem} in {READ_BYTES_MAX} bytes; {remedy}", "INVALID_MESSAGE")
        return Merge(self.codec, StateMerge(stored=self.data, read=self.read, state=state))

    def _has_generated_values(self) -> bool:
        """True if each reading gives another value, as with `default_factory=uuid4`."""
        if not self.read:
            return False
        again = self.codec.decode(self.data)
        if (written := unchecked_bytes(self.codec, again, self.data)) == self.read:
            return False
        # `encode` refuses a state that would come back changed. A codec's own nonce is no value.
        return bool(self.codec.encode(again) == written) and _is_json(self.read)


class Merge:
    """Send `request`, and pass its result to `take`, until that gives the state to store."""

    def __init__(self, codec: Codec[Any], request: StateMerge):
        self.request = request
        self._codec = codec
        self._state = request.state

    def take(self, result: MergedState) -> bytes:
        """Empty: the merge goes on. Raises INVALID_MESSAGE if a stored field would be lost."""
        require(not result.problem, result.problem, "INVALID_MESSAGE")
        merged = result.state
        verdict = (result.last and merged == self._state) or self._reads_alike(merged)
        if verdict and result.last:
            return merged
        self.request.verdicts.append(verdict)
        return b""

    def _reads_alike(self, merged: bytes) -> bool:
        codec = self._codec
        try:
            value = codec.decode(merged)
            if (written := codec.encode(value)) == self._state:
                return True
            own = codec.decode(self._state)
            if (expected := codec.encode(own)) == written:
                return True
            return expected != codec.encode(own) and bool(value == own)  # The codec adds a nonce.
        except OSError:  # A codec that asks a server has not judged the bytes.
            raise
        except Exception:  # A validator can raise anything.
            return False


def _is_json(data: bytes) -> bool:
    try:
        json.loads(data.decode())
    except ValueError:
        return False
    return True
