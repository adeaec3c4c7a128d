"""Refuses the arguments of an admin call that contradict each other."""

from typing import Any

from .._errors import require
from ..v1 import subscription_pb2 as api


def refuse_contradictions(request: Any) -> None:
    match request.DESCRIPTOR.name:
        case "DeclareSubscriptionRequest":
            _check_start(request.subscription)
        case "ResetSubscriptionRequest":
            _check_start(request)
        case "CancelTimerRequest":
            require(request.due_ms or not request.subscription, "`subscription` needs `due`")
        case "ListRoutesRequest":
            require(not (request.partition and request.any_partition), "give either `partition` or `any_partition`")
        case "PinGroupRequest":
            require(not (request.partition and request.unpin), "give either `partition` or `unpin`")
        case "ListWaitingGroupsRequest":
            is_wanted = request.kind == api.WAIT_KIND_RETRYING
            require(request.with_retrying or not is_wanted, "the kind RETRYING contradicts `with_retrying=False`")


def _check_start(request: Any) -> None:
    is_at_offset = request.start == api.SUBSCRIPTION_START_OFFSET
    require(is_at_offset or not request.start_offset, "`start_offset` needs the start OFFSET")
    is_at_time = request.start == api.SUBSCRIPTION_START_TIME
    require(is_at_time == bool(request.start_time_ms), "`start_time` and the start TIME need each other")
