package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import seriatim.client.TypedReader;
import seriatim.client.testing.SeriatimExtension;
import seriatim.client.testing.TestBroker;

/** The shop's rules on a real broker. The tests advance its clock, so none of them waits. */
@ExtendWith(SeriatimExtension.class)
class ShopTest {
  private static final Event MUG = new Event.Place(Item.MUG, "");

  private TestBroker broker;
  private Shop shop;

  @BeforeEach
  void open(TestBroker started) {
    broker = started;
    shop = new Shop(broker.client(), Duration.ofMinutes(15));
    broker.attach(shop.startWorker());
  }

  @Test
  void aRepeatedPaymentIsBookedOnceAndGetsTheFirstReply() {
    request("key-1", MUG);
    Answer paid = Answer.accepted(1, Order.Status.PAID);
    assertEquals(paid, request("key-2", new Event.Pay(1)));
    broker.restart();
    assertEquals(paid, request("key-2", new Event.Pay(1)));

    broker.advance(Duration.ofHours(1));
    assertEquals(List.of(Order.Status.PLACED, Order.Status.PAID), statuses());
    assertEquals(Optional.of(new Customer(List.of(), 1400)), state());
  }

  @Test
  void anOrderExpiresAfter15MinutesAndALatePaymentIsRefused() {
    request("key-1", MUG);
    broker.advance(Duration.ofMinutes(14));
    assertEquals(List.of(Order.Status.PLACED), statuses());
    broker.advance(Duration.ofMinutes(1));
    assertEquals(List.of(Order.Status.PLACED, Order.Status.EXPIRED), statuses());

    assertEquals(Answer.refused("Order 1 is not open."), request("key-2", new Event.Pay(1)));
    assertEquals(Optional.of(Customer.NEW), state());
  }

  @Test
  void aCustomerCanHave20OpenOrders() {
    List<Boolean> accepted =
        IntStream.range(0, 21).mapToObj(count -> request("key-" + count, MUG).ok()).toList();
    assertEquals(20, accepted.indexOf(false));
  }

  @Test
  void aDeletedCustomerHasNoMessagesNoStateAndNoTimer() {
    request("key-1", new Event.Place(Item.MUG, "for Bob"));
    broker.drain();
    broker.client().admin().deleteGroup("customers", "ann");

    broker.advance(Duration.ofHours(1));
    assertEquals(List.of(), broker.messages("customers"));
    assertEquals(Optional.empty(), state());
  }

  private Answer request(String key, Event event) {
    return shop.request("ann", key, event);
  }

  private Optional<Customer> state() {
    return broker.client().admin().state("customers", Shop.CHECKOUT, "ann", Shop.STATE);
  }

  /** Returns what the page would show. */
  private List<Order.Status> statuses() {
    broker.drain();
    try (TypedReader<Event> reader =
        broker.client().reader(Shop.CUSTOMERS).group("ann").untilEnd().open()) {
      return reader.stream()
          .map(TypedReader.Entry::value)
          .filter(Event.Update.class::isInstance)
          .map(event -> ((Event.Update) event).status())
          .toList();
    }
  }
}
