"""Translates the end of a gRPC call into the package's error."""

import re
from typing import Any

import grpc

from .._errors import SeriatimError, marked
from .._receipt import Receipt


def is_refusal(call: Any) -> bool:
    """True if a node has ended the call, and not gRPC or a proxy."""
    return "seriatim-code" in dict(call.trailing_metadata() or ())


def lacks_method(call: Any) -> bool:
    """True if a gRPC server does not know the method."""
    # grpcio hides the content type. So only its text shows the 404 of a proxy without a route.
    is_proxy = "http2 header with status" in (call.details() or "")
    return call.code() == grpc.StatusCode.UNIMPLEMENTED and not is_proxy and not is_refusal(call)


def error_of(call: Any, endpoint: str) -> SeriatimError:
    trailers = dict(call.trailing_metadata() or ())
    if "seriatim-code" in trailers:
        code, text = trailers["seriatim-code"], call.details()
    else:
        code = "DEADLINE" if call.code() == grpc.StatusCode.DEADLINE_EXCEEDED else "PEER_UNREACHABLE"
        text = f"{endpoint}: {call.details()}"
    unknown = trailers.get("seriatim-outcome") != "not-applied"
    error = SeriatimError(code, text, unknown, int(trailers.get("seriatim-retry-after-ms") or 0) / 1000)
    error._refused_run = int(trailers.get("seriatim-run", -1))
    if found := re.fullmatch(r"(\d+):(\d+):(\d+):(\d+)", trailers.get("seriatim-first-receipt", "")):
        partition, offset, sequence, route_epoch = map(int, found.groups())
        error.first_receipt = Receipt(partition, offset, sequence, route_epoch=route_epoch)
    return marked(error, retryable=trailers.get("seriatim-retry") == "yes")
