"""The shop's rules. Each customer is a group, so one customer's requests never race."""

from dataclasses import dataclass, field
from datetime import timedelta
from typing import Literal

from seriatim import Client, Step, Topic, Worker

Item = Literal["coffee", "mug", "grinder"]
Status = Literal["placed", "paid", "expired"]

PRICE_CENTS: dict[Item, int] = {"coffee": 900, "mug": 1400, "grinder": 4900}
# Each open order takes a timer and a part of the state, and both have limits.
OPEN_ORDERS_MAX = 20
NOTE_LENGTH_MAX = 200


@dataclass
class Order:
    number: int
    item: Item
    note: str
    cents: int


@dataclass
class Place:
    """From the web server."""

    item: Item
    note: str = ""
    type: Literal["place"] = "place"

    def __post_init__(self) -> None:
        if len(self.note) > NOTE_LENGTH_MAX:
            raise ValueError(f"A note has at most {NOTE_LENGTH_MAX} characters.")


@dataclass
class Pay:
    """From the web server."""

    number: int
    type: Literal["pay"] = "pay"


@dataclass
class Expire:
    """From the timer."""

    number: int
    type: Literal["expire"] = "expire"


@dataclass
class Update:
    """From the step, for the page."""

    order: Order
    status: Status
    spent_cents: int
    type: Literal["update"] = "update"


@dataclass
class Customer:
    open: list[Order] = field(default_factory=list)
    spent_cents: int = 0


@dataclass
class Accepted:
    number: int
    status: Status


@dataclass
class Refused:
    why: str


Event = Place | Pay | Expire | Update
Reply = Accepted | Refused
CheckoutStep = Step[Event, Customer, Reply]


class Shop:
    """Creates the topic and the subscription unless they exist."""

    def __init__(self, client: Client, payment_time: timedelta):
        self._payment_time = payment_time
        self.customers: Topic[Event] = client.topic("customers", Event)
        self.checkout = self.customers.subscription("checkout", state=Customer, reply=Reply)
        self.customers.create(retention=timedelta(days=30))
        self.checkout.create(emits_to=["customers"])

    def worker(self) -> Worker:
        return self.checkout.worker(self.handle)

    def handle(self, step: CheckoutStep) -> None:
        """The broker commits a step's state, timer, update and reply together."""
        customer = step.state or Customer()
        match step.value:
            case Place() as request:
                step.reply(self._place(step, customer, request))
            case Pay(number):
                step.reply(self._pay(step, customer, number))
            case Expire(number):
                if order := take_order(customer, number):
                    self._update(step, customer, order, "expired")
            case Update():
                pass  # The group's own updates come here too.

    def _place(self, step: CheckoutStep, customer: Customer, request: Place) -> Reply:
        if len(customer.open) >= OPEN_ORDERS_MAX:
            return Refused(f"You have {OPEN_ORDERS_MAX} open orders. Pay one first.")
        order = Order(step.message.sequence, request.item, request.note, PRICE_CENTS[request.item])
        customer.open.append(order)
        step.set_timer(f"order-{order.number}", Expire(order.number), after=self._payment_time)
        self._update(step, customer, order, "placed")
        return Accepted(order.number, "placed")

    def _pay(self, step: CheckoutStep, customer: Customer, number: int) -> Reply:
        order = take_order(customer, number)
        if order is None:
            return Refused(f"Order {number} is not open.")
        customer.spent_cents += order.cents
        step.cancel_timer(f"order-{number}")
        self._update(step, customer, order, "paid")
        return Accepted(number, "paid")

    def _update(self, step: CheckoutStep, customer: Customer, order: Order, status: Status) -> None:
        step.set_state(customer)
        step.emit(self.customers, step.group, Update(order, status, customer.spent_cents))


def take_order(customer: Customer, number: int) -> Order | None:
    order = next((one for one in customer.open if one.number == number), None)
    if order:
        customer.open.remove(order)
    return order
