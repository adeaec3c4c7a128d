"""Sends and calls with the client that OpenAPI Generator has written."""

import sys

from openapi_client import ApiClient, Configuration, DefaultApi

url, group = sys.argv[1:]
api = DefaultApi(ApiClient(Configuration(host=url)))
for _ in range(2):
    print(api.send("t", group, {"cents": 5}, idempotency_key="k").duplicate)
print(api.call("t", "s", group, {"cents": 7}).decode())
