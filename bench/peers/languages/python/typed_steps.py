"""Runs typed steps with the Python client; see ../typed-steps/run-main.ts."""

import itertools
import sys
import threading
from dataclasses import dataclass
from typing import Any

from pydantic import BaseModel

from seriatim import Client, Step, Subscription


@dataclass
class Deposit:
    cents: int
    by: str


@dataclass
class Owner:
    name: str
    email: str


@dataclass
class Account:
    cents: int
    owner: Owner
    limits: dict[str, int]
    tags: list[str]


class DepositModel(BaseModel):
    cents: int
    by: str


class OwnerModel(BaseModel):
    name: str
    email: str


class AccountModel(BaseModel):
    cents: int
    owner: OwnerModel
    limits: dict[str, int]
    tags: list[str]


TYPES: dict[str, tuple[Any, Any, Any]] = {
    "dataclasses": (Deposit, Owner, Account),
    "pydantic": (DepositModel, OwnerModel, AccountModel),
}
DEPOSIT, OWNER, ACCOUNT = TYPES[sys.argv[1]]


def work(ledger: Subscription[Any, Any, Any], milliseconds: int, concurrency: int) -> int:
    numbers = itertools.count()  # Threads can share it without a lock.

    def handle(step: Step[Any, Any, Any]) -> None:
        account = step.state
        if account is None:
            owner = OWNER(name="Ann", email="ann@example.com")
            account = ACCOUNT(cents=0, owner=owner, limits={"day": 500}, tags=["new", "web"])
        account.cents += step.value.cents
        step.set_state(account)
        next(numbers)

    worker = ledger.worker(handle, concurrency=concurrency)
    threading.Timer(milliseconds / 1000, worker.stop).start()
    worker.run()
    return next(numbers)


def main() -> None:
    endpoint, mode = sys.argv[2:]
    # The other clone's client may lack this option.
    options: dict[str, Any] = {"keep_unknown_fields": True} if mode == "keep" else {}
    with Client(endpoint) as client:
        topic = client.topic("accounts", DEPOSIT)
        for name, milliseconds, concurrency in map(str.split, sys.stdin):
            ledger = topic.subscription(name, state=ACCOUNT, **options)
            print(work(ledger, int(milliseconds), int(concurrency)), flush=True)


main()
