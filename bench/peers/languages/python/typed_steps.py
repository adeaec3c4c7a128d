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


@dataclass
class Line:
    id: str
    item: str
    cents: int


@dataclass
class Account:
    cents: int
    owner: Owner
    limits: dict[str, int]
    lines: list[Line]


class DepositModel(BaseModel):
    cents: int
    by: str


class OwnerModel(BaseModel):
    name: str


class LineModel(BaseModel):
    id: str
    item: str
    cents: int


class AccountModel(BaseModel):
    cents: int
    owner: OwnerModel
    limits: dict[str, int]
    lines: list[LineModel]


TYPES: dict[str, tuple[Any, Any]] = {"dataclasses": (Deposit, Account), "pydantic": (DepositModel, AccountModel)}
DEPOSIT, ACCOUNT = TYPES[sys.argv[1]]


def work(ledger: Subscription[Any, Any, Any], milliseconds: int, concurrency: int) -> int:
    numbers = itertools.count()  # Threads can share it without a lock.

    def handle(step: Step[Any, Any, Any]) -> None:
        account = step.state
        assert account is not None
        account.cents += step.value.cents
        step.set_state(account)
        next(numbers)

    worker = ledger.worker(handle, concurrency=concurrency)
    threading.Timer(milliseconds / 1000, worker.stop).start()
    worker.run()
    return next(numbers)


def main() -> None:
    endpoint, mode = sys.argv[2:]
    # Only the other clone's client needs this option.
    options: dict[str, Any] = {"keep_unknown_fields": True} if mode == "keep" else {}
    with Client(endpoint) as client:
        topic = client.topic("accounts", DEPOSIT)
        for name, milliseconds, concurrency in map(str.split, sys.stdin):
            ledger = topic.subscription(name, state=ACCOUNT, **options)
            print(work(ledger, int(milliseconds), int(concurrency)), flush=True)


main()
