"""The shop's web server. It keeps nothing in memory, so you can kill it, or run several."""

import contextlib
import json
import os
import re
import threading
from dataclasses import asdict
from datetime import timedelta
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs

from shop import Accepted, Event, Pay, Place, Shop, Update

from seriatim import CallError, Client, ErrorCode, JsonCodec, ReadEvent, SeriatimError

BODY_BYTES_MAX = 4096
KEEP_ALIVE_SECONDS = 15
PATH = re.compile(r"/customers/([\w-]{1,64})(.*)")
PAGE = Path(__file__).with_name("page.html").read_bytes()
REQUESTS: dict[str, JsonCodec[Place] | JsonCodec[Pay]] = {"/orders": JsonCodec(Place), "/payments": JsonCodec(Pay)}
# A visitor gets only our own texts, because that of an error can have another visitor's data.
NOT_VALID = "The request is not valid."
ANSWER_LOST = "We have handled your request, but cannot show the answer."
KEY_REUSED = "We already have another request with this key, and did not take this one. Please check your orders."


class Server(ThreadingHTTPServer):
    request_queue_size = 1024  # By default, only five visitors can connect at the same moment.


class Handler(BaseHTTPRequestHandler):
    shop: Shop

    def route(self) -> None:
        path, _, query = self.path.partition("?")
        if self.command == "GET" and path == "/":
            self.begin(HTTPStatus.OK, "text/html; charset=utf-8")
            self.wfile.write(PAGE)
            return
        # A real shop takes the customer from the login.
        found = PATH.fullmatch(path)
        try:
            match self.command, found and found.groups():
                case "POST", (group, "/orders" | "/payments" as kind):
                    self.call(group, kind)
                case "GET", (group, "/events"):
                    self.follow(group, self.headers["Last-Event-ID"] or parse_qs(query).get("lastEventId", [""])[0])
                case "DELETE", (group, ""):
                    deleted = self.shop.customers.delete_group(group, why="the customer asked")
                    self.answer(HTTPStatus.OK, existed=deleted.existed)
                case _:
                    self.answer(HTTPStatus.NOT_FOUND, why="There is no such page.")
        except SeriatimError as error:
            self.log_error("%s", error)
            status, why = explain(error)
            self.answer(status, why=why)

    do_GET = do_POST = do_DELETE = route

    def call(self, group: str, kind: str) -> None:
        try:
            if (body := self.read_body()) is None:
                why = f"The body has more than {BODY_BYTES_MAX} bytes."
                return self.answer(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, why=why)
            request = REQUESTS[kind].decode(body)
        except ValueError:
            return self.answer(HTTPStatus.BAD_REQUEST, why=NOT_VALID)
        if not (key := self.headers["Idempotency-Key"]):
            return self.answer(HTTPStatus.BAD_REQUEST, why="The header Idempotency-Key is missing.")
        # A repeat with the same id stores nothing, and gets the first reply.
        reply = self.shop.checkout.call(group, request, id=key, timeout=10)
        return self.answer(HTTPStatus.OK if isinstance(reply, Accepted) else HTTPStatus.CONFLICT, **asdict(reply))

    def read_body(self) -> bytes | None:
        """Gives None if it is too large. The standard library's server does not join chunks."""
        if self.headers.get("Transfer-Encoding", "").lower() != "chunked":
            length = int(self.headers.get("Content-Length", 0))
            return self.rfile.read(length) if 0 <= length <= BODY_BYTES_MAX else None
        body = b""
        while True:
            length = int(self.rfile.readline(BODY_BYTES_MAX).partition(b";")[0], 16)
            if not 0 <= length <= BODY_BYTES_MAX - len(body):
                return None
            body += self.rfile.read(length + len(b"\r\n"))[:length]
            if length == 0:
                return body

    def follow(self, group: str, position: str) -> None:
        """Sends the updates as server-sent events. A browser that is back names its last event."""
        self.begin(HTTPStatus.OK, "text/event-stream")
        with contextlib.suppress(ConnectionError, EOFError):
            # No empty line follows this or a comment: some libraries fail on a block without data.
            self.wfile.write(b"retry: 1000\n")
            self.write_events(group, position)

    def write_events(self, group: str, position: str) -> None:
        try:
            with contextlib.closing(self.shop.customers.follow_events(group, after=position or None)) as events:
                while True:
                    try:
                        text = text_of(events.get(timeout=KEEP_ALIVE_SECONDS))
                    except TimeoutError:
                        text = ":\n"  # Writing it fails if the browser has gone.
                    self.wfile.write(text.encode())
        except SeriatimError as error:
            self.log_error("%s", error)
            if position and error.code in (ErrorCode.INVALID_ARGUMENT, ErrorCode.OFFSET_OUT_OF_RANGE):
                self.wfile.write(text_of(ReadEvent(position="0:0", reset="replaced")).encode())
                self.write_events(group, "")

    def begin(self, status: HTTPStatus, content_type: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.send_header("Cache-Control", "no-store, no-transform")
        self.send_header("X-Accel-Buffering", "no")  # Otherwise nginx holds events back.
        self.end_headers()

    def answer(self, http_status: HTTPStatus, /, **body: object) -> None:
        self.begin(http_status, "application/json")
        self.wfile.write(json.dumps(body).encode())


def text_of(event: ReadEvent[Event]) -> str:
    def block(**data: object) -> str:
        return f"id: {event.position}\ndata: {json.dumps(data)}\n\n"

    if event.reset:
        return "event: reset\n" + block(reason=event.reset)
    if event.record and isinstance(event.record.value, Update):
        return block(**asdict(event.record.value))
    if event.removed_before:
        return "event: gap\n" + block(removedMessages=event.removed_before)
    return ""


def explain(error: SeriatimError) -> tuple[HTTPStatus, str]:
    match error:
        # With a CallError, the request is stored, so the code says nothing against it.
        case CallError(code=ErrorCode.INVALID_MESSAGE):
            return HTTPStatus.INTERNAL_SERVER_ERROR, ANSWER_LOST
        case CallError(step_outcome="committed"):
            return HTTPStatus.FAILED_DEPENDENCY, ANSWER_LOST
        case CallError(step_outcome="not-committed"):
            return HTTPStatus.FAILED_DEPENDENCY, "We did not carry out your request."
        case CallError(code=ErrorCode.NO_REPLY | ErrorCode.UNKNOWN_SUBSCRIPTION | ErrorCode.UNKNOWN_TOPIC):
            return HTTPStatus.FAILED_DEPENDENCY, "Your request will get no answer. Please check your orders."
        case CallError():
            return HTTPStatus.ACCEPTED, "We have your request, but no answer yet."
        case SeriatimError(code=ErrorCode.ID_REUSED):
            return HTTPStatus.UNPROCESSABLE_ENTITY, KEY_REUSED
        case SeriatimError(code=ErrorCode.INVALID_ARGUMENT):
            return HTTPStatus.BAD_REQUEST, NOT_VALID
        case _:
            return HTTPStatus.SERVICE_UNAVAILABLE, "The shop is not available."


def main() -> None:
    payment_time = timedelta(seconds=int(os.environ.get("PAYMENT_SECONDS", "60")))
    address = ("127.0.0.1", int(os.environ.get("PORT", "8080")))
    with Client(os.environ.get("SERIATIM_ENDPOINTS", "127.0.0.1:7101")) as client, Server(address, Handler) as server:
        Handler.shop = Shop(client, payment_time)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        print(f"The shop is at http://127.0.0.1:{server.server_port}/", flush=True)
        Handler.shop.worker().run()  # Until Ctrl-C or SIGTERM.
        server.shutdown()


if __name__ == "__main__":
    main()
