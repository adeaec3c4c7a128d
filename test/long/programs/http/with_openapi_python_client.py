"""Sends and calls with the client that openapi-python-client has written."""

import sys

from seriatim_client import Client
from seriatim_client.api.default import call, send
from seriatim_client.models import CallJsonBody, SendJsonBody

url, group = sys.argv[1:]
target = {"client": Client(base_url=url), "group": group}
for _ in range(2):
    body = SendJsonBody.from_dict({"cents": 5})
    print(send.sync("t", body=body, idempotency_key="k", **target).duplicate)
reply = call.sync("t", "s", body=CallJsonBody.from_dict({"cents": 7}), **target)
print(reply.payload.read().decode())
