package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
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

  @Test
  @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aPageStartsAfreshAfterAnInvalidPositionAndAfterADeletion() throws Exception {
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext("/", new ShopServer(broker.client(), shop)::serve);
    server.start();
    try {
      request("key-1", new Event.Place(Item.MUG, "for Bob"));
      Iterator<String> page = follow(server, "nonsense");
      assertEquals("reset", next(page, "event: "));
      assertEquals("message", next(page, "event: "));
      String position = next(page, "id: ");
      assertTrue(next(page, "data: ").contains("for Bob"));

      broker.client().admin().deleteGroup("customers", "ann");
      assertEquals("{\"reason\":\"deleted\"}", next(page, "data: "));
      assertEquals("{\"reason\":\"deleted\"}", next(follow(server, position), "data: "));
      request("key-2", new Event.Place(Item.MUG, "for Eve"));
      assertTrue(next(page, "data: ").contains("for Eve"));
    } finally {
      server.stop(0);
    }
  }

  private static Iterator<String> follow(HttpServer server, String position) throws Exception {
    String base = "http://127.0.0.1:" + server.getAddress().getPort();
    var request = HttpRequest.newBuilder(URI.create(base + "/customers/ann/events?lastEventId=" + position));
    var response = HttpClient.newHttpClient().send(request.build(), BodyHandlers.ofLines());
    assertEquals(Optional.of("no"), response.headers().firstValue("X-Accel-Buffering"));
    return response.body().iterator();
  }

  /** Returns the rest of the next line with this beginning. */
  private static String next(Iterator<String> lines, String field) {
    String line = lines.next();
    return line.startsWith(field) ? line.substring(field.length()) : next(lines, field);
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
