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

from shop import Accepted, Pay, Place, Shop, Update

from seriatim import CallError, Client, ErrorCode, JsonCodec, Position, SeriatimError

BODY_BYTES_MAX = 4096
KEEP_ALIVE_SECONDS = 15
PATH = re.compile(r"/customers/([\w-]{1,64})(.*)")
PAGE = Path(__file__).with_name("page.html").read_bytes()
REQUESTS: dict[str, JsonCodec[Place] | JsonCodec[Pay]] = {"/orders": JsonCodec(Place), "/payments": JsonCodec(Pay)}


class Handler(BaseHTTPRequestHandler):
    shop: Shop

    def route(self) -> None:
        if self.command == "GET" and self.path.partition("?")[0] == "/":
            self.begin(HTTPStatus.OK, "text/html; charset=utf-8")
            self.wfile.write(PAGE)
            return
        # A real shop takes the customer from the login.
        found = PATH.fullmatch(self.path)
        try:
            match self.command, found and found.groups():
                case "POST", (group, "/orders" | "/payments" as kind):
                    self.call(group, kind)
                case "GET", (group, "/events"):
                    self.follow(group)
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
        key, length = self.headers["Idempotency-Key"], self.headers["Content-Length"] or ""
        if not key:
            return self.answer(HTTPStatus.BAD_REQUEST, why="The header Idempotency-Key is missing.")
        if not length.isdecimal() or int(length) > BODY_BYTES_MAX:
            why = f"Give a Content-Length of at most {BODY_BYTES_MAX}."
            return self.answer(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, why=why)
        try:
            request = REQUESTS[kind].decode(self.rfile.read(int(length)))
        except ValueError as error:
            return self.answer(HTTPStatus.BAD_REQUEST, why=str(error))
        # A repeat with the same id stores nothing, and gets the first reply.
        reply = self.shop.checkout.call(group, request, id=key, timeout=10)
        return self.answer(HTTPStatus.OK if isinstance(reply, Accepted) else HTTPStatus.CONFLICT, **asdict(reply))

    def follow(self, group: str) -> None:
        """Sends the updates as server-sent events. A browser that is back names its last event."""
        last_event = self.headers["Last-Event-ID"]
        events = self.shop.customers.follow(group, after=Position.parse(last_event) if last_event else None)
        self.begin(HTTPStatus.OK, "text/event-stream")
        with contextlib.closing(events), contextlib.suppress(ConnectionError):
            self.wfile.write(b"retry: 1000\n\n")
            while True:
                try:
                    event = events.get(timeout=KEEP_ALIVE_SECONDS)
                except TimeoutError:
                    self.wfile.write(b":\n\n")  # It fails if the browser has gone.
                    continue
                except EOFError:
                    return
                except SeriatimError as error:
                    self.log_error("%s", error)
                    # The page is ahead of the broker, for example after a restore.
                    if error.code == ErrorCode.OFFSET_OUT_OF_RANGE:
                        self.wfile.write(b"event: reset\ndata:\n\n")
                    return
                if isinstance(event.value, Update):
                    self.wfile.write(f"id: {event.position}\ndata: {json.dumps(asdict(event.value))}\n\n".encode())

    def begin(self, status: HTTPStatus, content_type: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.send_header("Cache-Control", "no-store")
        self.end_headers()

    def answer(self, http_status: HTTPStatus, /, **body: object) -> None:
        self.begin(http_status, "application/json")
        self.wfile.write(json.dumps(body).encode())


def explain(error: SeriatimError) -> tuple[HTTPStatus, str]:
    match error:
        # With a CallError, the request is stored, so the code says nothing against it.
        case CallError(code=ErrorCode.INVALID_MESSAGE):
            return HTTPStatus.INTERNAL_SERVER_ERROR, "We have handled your request, but cannot show the answer."
        case CallError(code=ErrorCode.NO_REPLY | ErrorCode.UNKNOWN_SUBSCRIPTION | ErrorCode.UNKNOWN_TOPIC):
            return HTTPStatus.FAILED_DEPENDENCY, "Your request will get no answer. Please check your orders."
        case CallError():
            return HTTPStatus.ACCEPTED, "We have your request, but no answer yet."
        case SeriatimError(code=ErrorCode.ID_REUSED):
            return HTTPStatus.UNPROCESSABLE_ENTITY, "This key belongs to another request."
        case SeriatimError(code=ErrorCode.INVALID_ARGUMENT):
            return HTTPStatus.BAD_REQUEST, error.text
        case _:
            return HTTPStatus.SERVICE_UNAVAILABLE, "The shop is not available."


def main() -> None:
    payment_time = timedelta(seconds=int(os.environ.get("PAYMENT_SECONDS", "60")))
    address = ("127.0.0.1", int(os.environ.get("PORT", "8080")))
    with (
        Client(os.environ.get("SERIATIM_ENDPOINTS", "127.0.0.1:7101")) as client,
        ThreadingHTTPServer(address, Handler) as server,
    ):
        Handler.shop = Shop(client, payment_time)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        print(f"The shop is at http://127.0.0.1:{server.server_port}/", flush=True)
        Handler.shop.worker().run()  # Until Ctrl-C or SIGTERM.
        server.shutdown()


if __name__ == "__main__":
    main()
