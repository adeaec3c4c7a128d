"""The shop's rules on a real node. The test advances its clock, so no test waits."""

from datetime import timedelta

import pytest
from shop import Accepted, Customer, Pay, Place, Refused, Shop, Update

from seriatim.testing import TestBroker


@pytest.fixture
def shop(seriatim_broker: TestBroker) -> Shop:
    shop = Shop(seriatim_broker.client, payment_time=timedelta(minutes=15))
    seriatim_broker.start_worker(shop.worker())
    return shop


def statuses(shop: Shop) -> list[str]:
    """What the page would show."""
    return [event.value.status for event in shop.customers.read("ann") if isinstance(event.value, Update)]


def test_a_repeated_payment_is_booked_once_and_gets_the_first_reply(seriatim_broker: TestBroker, shop: Shop) -> None:
    shop.checkout.call("ann", Place("mug"), id="key-1")
    assert shop.checkout.call("ann", Pay(1), id="key-2") == Accepted(1, "paid")
    seriatim_broker.restart()
    assert shop.checkout.call("ann", Pay(1), id="key-2") == Accepted(1, "paid")

    seriatim_broker.advance(timedelta(hours=1))
    assert statuses(shop) == ["placed", "paid"]
    assert shop.checkout.state("ann") == Customer(open=[], spent_cents=1400)


def test_an_order_expires_and_a_late_payment_is_refused(seriatim_broker: TestBroker, shop: Shop) -> None:
    shop.checkout.call("ann", Place("mug"), id="key-1")
    seriatim_broker.advance(timedelta(minutes=14))
    assert statuses(shop) == ["placed"]
    seriatim_broker.advance(timedelta(minutes=1))
    assert statuses(shop) == ["placed", "expired"]

    assert shop.checkout.call("ann", Pay(1), id="key-2") == Refused("Order 1 is not open.")
    assert shop.checkout.state("ann") == Customer(open=[], spent_cents=0)


def test_a_customer_can_have_20_open_orders(shop: Shop) -> None:
    replies = [shop.checkout.call("ann", Place("mug"), id=f"key-{count}") for count in range(21)]
    assert [type(reply) for reply in replies] == [Accepted] * 20 + [Refused]


def test_a_deleted_customer_has_no_messages_no_state_and_no_timer(seriatim_broker: TestBroker, shop: Shop) -> None:
    shop.checkout.call("ann", Place("mug", note="for Bob"), id="key-1")
    seriatim_broker.drain()
    shop.customers.delete_group("ann")

    seriatim_broker.advance(timedelta(hours=1))
    assert list(shop.customers.read()) == []
    assert shop.checkout.state("ann") is None
