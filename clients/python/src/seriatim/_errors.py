import logging
from dataclasses import dataclass
from typing import Any, Literal

log = logging.getLogger("seriatim")
RETRYABLE = {"NOT_READY", "TOPIC_NOT_READY", "SUBSCRIPTION_NOT_READY", "SHUTTING_DOWN", "STALE_ROUTE", "DEADLINE"}
RETRYABLE |= {"NOT_LEADER", "NO_LEADER", "NO_META_LEADER", "NOT_COMMITTED", "PEER_UNREACHABLE", "LIMIT_EXCEEDED"}
RETRYABLE |= {"WRONG_CLUSTER", "NEW_CLUSTER", "OVERLOADED", "DISK_FULL", "TOO_MANY_CONSUMERS"}


@dataclass(eq=False)
class SeriatimError(Exception):
    """A call failed. Check `code`, because the text can change."""

    code: str
    text: str
    unknown: bool = False  # The call might have taken effect.
    retry_after_seconds: float = 0  # With LIMIT_EXCEEDED.
    current_sequence: int = 0  # With SEQUENCE_CONFLICT: the group's last sequence.

    def __str__(self) -> str:
        return f"{self.code}: {self.text}"

    @property
    def outcome(self) -> Literal["not-applied", "unknown"]:
        return "unknown" if self.unknown else "not-applied"


class Reject(Exception):
    """A handler raises this if no further attempt can help. The poison policy applies at once."""


@dataclass(eq=False)
class Postpone(Exception):
    """A handler raises this to delay its group, by at most a day. No failure counts."""

    seconds: float
    reason: str = ""


def is_refusal(call: Any) -> bool:
    """True if a node has ended the call, and not gRPC or a proxy."""
    return "seriatim-code" in dict(call.trailing_metadata() or ())


def error_of(call: Any, endpoint: str) -> SeriatimError:
    trailers = dict(call.trailing_metadata() or ())
    text = call.details() if "seriatim-code" in trailers else f"{endpoint}: {call.details()}"
    unknown, wait_ms = trailers.get("seriatim-outcome") != "not-applied", trailers.get("seriatim-retry-after-ms")
    code = trailers.get("seriatim-code", "DEADLINE" if call.code().name == "DEADLINE_EXCEEDED" else "PEER_UNREACHABLE")
    return SeriatimError(code, text, unknown, int(wait_ms or 0) / 1000)


def require(condition: object, text: str, code: str = "INVALID_ARGUMENT") -> None:
    if not condition:
        raise SeriatimError(code, text)
