"""Leaves a stream before its first message, sends one, and resumes. It parses each event."""

import sys

import httpx
from httpx_sse import connect_sse

send, events = sys.argv[1:]
with httpx.Client() as client:
    with connect_sse(client, "GET", events) as source:
        first = next(source.iter_sse())
        print(first.event, first.json())
    client.post(send, content=iter([b"dur", b"ing"])).raise_for_status()
    with connect_sse(client, "GET", events, headers={"Last-Event-ID": first.id}) as source:
        print(next(one.json()["value"] for one in source.iter_sse() if "value" in one.json()))
