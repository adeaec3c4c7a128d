"""Written for commit 18fd2396."""

import asyncio
import itertools
import os
from dataclasses import dataclass
from datetime import timedelta

from seriatim import AsyncClient, CallError, Client, Position, Receipt, SeriatimError, Step, Timer

ENDPOINTS = os.environ["SERIATIM_ENDPOINTS"]
ORDERS, ACCOUNTS, BALANCES = (f"python-9-{name}" for name in ("orders", "accounts", "balances"))


@dataclass
class Deposit:
    cents: int


def use_orders(client: Client) -> None:
    orders = client.topic(ORDERS, str)
    orders.create(partitions=1, id_window=timedelta(hours=1))
    first = orders.send("a", "created", id="create")
    repeat = orders.send("a", "created", id="create")
    assert (repeat.duplicate, repeat) == (True, first)
    try:
        orders.send("a", "other", id="create")
        raise AssertionError("the id is free")
    except SeriatimError as error:
        code = error.code
    assert code == "ID_REUSED"

    orders.enqueue("a", "paid")
    orders.enqueue("a", "shipped", timers=[Timer("review", "ask", after=timedelta(hours=1))])
    orders.flush()
    assert [timer.name for timer in client.admin.list_timers(ORDERS).timers] == ["review"]
    assert orders.cancel_timer("a", "review") is True

    position = Position(first.route_epoch, first.sequence)
    assert [record.value for record in orders.read("a", after=position)] == ["paid", "shipped"]
    assert [record.value for record in orders.read("a", last=1)] == ["shipped"]

    deletion = orders.delete_group("a", why="request 9")
    assert (deletion.existed, deletion.last_sequence) == (True, 3)
    assert list(orders.read("a")) == []
    assert orders.send("a", "created", id="create").sequence == 4


def use_accounts(client: Client) -> None:
    accounts, balances = client.topic(ACCOUNTS, Deposit), client.topic(BALANCES, int)
    ledger = accounts.subscription("ledger", state=int, reply=int)
    accounts.create(partitions=1)
    balances.create(partitions=1)
    ledger.create(timers_in_order=True, emits_to=[BALANCES])

    def book(step: Step[Deposit, int, int]) -> None:
        if step.value.cents == 0:
            step.set_timer("interest", Deposit(3), after=timedelta(milliseconds=50))
            return
        balance = (step.state or 0) + step.value.cents
        step.set_state(balance)
        step.emit(balances, step.group, balance)
        step.reply(balance)

    stored = accounts.send("ann", Deposit(100), id="first")
    with ledger.worker(book, concurrency=2):
        assert ledger.wait_for_reply(Receipt.parse(stored.to_text())) == 100
        assert ledger.call("ann", Deposit(20)) == 120
        assert ledger.call("ann", Deposit(100), id="first") == 100
        try:
            ledger.call("ann", Deposit(0))
            raise AssertionError("the step has replied")
        except CallError as error:
            failure = (error.code, error.receipt.sequence)
        assert failure == ("NO_REPLY", 3)
        with balances.follow("ann") as emitted:
            assert [record.value for record in itertools.islice(emitted, 3)] == [100, 120, 123]

    ledger.set_state("ann", 7, why="a correction")
    assert dict(ledger.states(prefix="a")) == {"ann": 7}


async def repeat_with_asyncio() -> None:
    async with AsyncClient(ENDPOINTS) as client:
        accounts = client.topic(ACCOUNTS, Deposit)
        ledger = accounts.subscription("ledger", state=int, reply=int)
        assert await ledger.call("ann", Deposit(100), id="first") == 100
        assert await ledger.state("ann") == 7
        assert [record.value.cents async for record in accounts.read("ann")] == [100, 20, 0, 3]


def main() -> None:
    with Client(ENDPOINTS) as client:
        use_orders(client)
        use_accounts(client)
    asyncio.run(repeat_with_asyncio())
    print("done")


main()
