package shop;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import seriatim.client.Producer;
import seriatim.client.SendRequest;
import seriatim.client.SeriatimClient;
import seriatim.client.Task;
import seriatim.client.Topic;
import seriatim.client.Worker;
import seriatim.client.admin.SubscriptionSettings;
import seriatim.client.admin.TopicSettings;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;

/** The shop's rules. Each customer is a group, so one customer's requests never race. */
final class Shop {
  static final Topic<Event> CUSTOMERS = new Topic<>("customers", JsonSerde.of(Event.class));
  static final String CHECKOUT = "checkout";
  static final Serde<Customer> STATE = JsonSerde.of(Customer.class);
  static final Serde<Answer> ANSWER = JsonSerde.of(Answer.class);

  /** Each open order takes a timer and a part of the state, and both have limits. */
  private static final int OPEN_ORDERS_MAX = 20;

  private final SeriatimClient client;
  private final Producer producer;
  private final Duration paymentTime;

  /** Creates the topic and the subscription, unless they exist. */
  Shop(SeriatimClient client, Duration paymentTime) {
    this.client = client;
    this.paymentTime = paymentTime;
    client
        .admin()
        .createTopic(CUSTOMERS.name(), new TopicSettings().retention(Duration.ofDays(30)));
    client
        .admin()
        .createSubscription(
            CUSTOMERS.name(),
            CHECKOUT,
            new SubscriptionSettings().steps(true).emitsTo(List.of(CUSTOMERS.name())));
    producer = client.producer();
  }

  Worker startWorker() {
    return client.worker(CUSTOMERS, CHECKOUT).concurrency(16).start(this::handle);
  }

  /** A repeat with the same key stores nothing, and gets the first answer. */
  Answer request(String customer, String key, Event event) {
    return producer.call(
        SendRequest.of(CUSTOMERS, customer, event).withId(key),
        CHECKOUT,
        ANSWER,
        Duration.ofSeconds(10));
  }

  /** The broker commits a step's state, timer, update and reply together. */
  private void handle(Task task, Event event) {
    Customer customer = task.state(STATE).orElse(Customer.NEW);
    // The group's own updates come here too, and need nothing.
    if (event instanceof Event.Place place) {
      task.reply(ANSWER, place(task, customer, place));
    } else if (event instanceof Event.Pay pay) {
      task.reply(ANSWER, pay(task, customer, pay.number()));
    } else if (event instanceof Event.Expire expire) {
      customer
          .find(expire.number())
          .ifPresent(
              order -> update(task, customer.without(order, 0), order, Order.Status.EXPIRED));
    }
  }

  private Answer place(Task task, Customer customer, Event.Place place) {
    if (customer.open().size() >= OPEN_ORDERS_MAX) {
      return Answer.refused("You have " + OPEN_ORDERS_MAX + " open orders. Pay one first.");
    }
    var order =
        new Order(task.message().sequence(), place.item(), place.note(), place.item().cents);
    task.setTimer(timerOf(order), paymentTime, CUSTOMERS.message(new Event.Expire(order.number())));
    update(task, customer.with(order), order, Order.Status.PLACED);
    return Answer.accepted(order.number(), Order.Status.PLACED);
  }

  private static Answer pay(Task task, Customer customer, long number) {
    Optional<Order> open = customer.find(number);
    if (open.isEmpty()) {
      return Answer.refused("Order " + number + " is not open.");
    }
    Order order = open.get();
    task.cancelTimer(timerOf(order));
    update(task, customer.without(order, order.cents()), order, Order.Status.PAID);
    return Answer.accepted(number, Order.Status.PAID);
  }

  private static void update(Task task, Customer customer, Order order, Order.Status status) {
    task.setState(STATE, customer);
    task.emit(CUSTOMERS, task.group(), new Event.Update(order, status, customer.spentCents()));
  }

  private static String timerOf(Order order) {
    return "order-" + order.number();
  }
}
