"""`payments.py send` stores payments, and `payments.py work` books them.

It needs the topic `payments` with the subscription `ledger`, and seriatim_client.py beside it.
"""
import json
import os
import signal
import sys

from seriatim_client import Producer, Reject, SeriatimError, Worker

DEFAULT_ENDPOINTS = "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103"
ENDPOINTS = os.environ.get("SERIATIM_ENDPOINTS", DEFAULT_ENDPOINTS).split(",")
TOKEN = os.environ.get("SERIATIM_TOKEN")
TLS = os.environ.get("SERIATIM_TLS_AUTHORITY")
# The trace that this program is part of. With OpenTelemetry, `propagate.inject` fills the dict.
HEADERS = {"traceparent": os.environ["TRACEPARENT"]} if "TRACEPARENT" in os.environ else {}


def send():
    producer = Producer(ENDPOINTS, token=TOKEN, tls=TLS)
    for cents in range(1, 21):
        for account in range(5):
            value = json.dumps({"cents": cents}).encode()
            producer.send("payments", f"account-{account}", value, headers=HEADERS)
    print("100 payments are stored")


def book(message):
    try:
        cents = json.loads(message.value)["cents"]
    except (ValueError, KeyError, TypeError) as error:
        raise Reject(f"{type(error).__name__}: {error}") from error  # No retry can help.
    trace = f" {message.headers['traceparent']}" if "traceparent" in message.headers else ""
    # One write for each line, because handlers run in several threads.
    print(f"{message.group} {message.sequence} {cents}{trace}\n", end="", flush=True)


def work():
    worker = Worker(ENDPOINTS, "payments", "ledger", book, token=TOKEN, tls=TLS)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: worker.stop())
    worker.run()


try:
    if sys.argv[1:] == ["send"]:
        send()
    elif sys.argv[1:] == ["work"]:
        work()
    else:
        sys.exit(__doc__)
except SeriatimError as error:
    if error.code in ("UNAUTHENTICATED", "PERMISSION_DENIED"):
        sys.exit(f"{error}\nSet SERIATIM_TOKEN to a valid token with the rights for this command.")
    raise
