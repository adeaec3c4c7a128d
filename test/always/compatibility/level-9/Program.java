import java.time.Duration;
import java.util.List;
import seriatim.client.CallException;
import seriatim.client.GroupPosition;
import seriatim.client.LostSendsException;
import seriatim.client.Producer;
import seriatim.client.ReadFrom;
import seriatim.client.SendRequest;
import seriatim.client.SendResult;
import seriatim.client.SeriatimClient;
import seriatim.client.Task;
import seriatim.client.Topic;
import seriatim.client.TypedReader;
import seriatim.client.Worker;
import seriatim.client.admin.DeleteGroupOptions;
import seriatim.client.admin.SubscriptionSettings;
import seriatim.client.admin.TopicSettings;
import seriatim.client.serde.Serde;

/** Written for commit 18fd2396. */
final class Program {
  private static final Serde<String> TEXT = Serde.string();
  private static final Topic<String> ORDERS = new Topic<>("java-9-orders", TEXT);
  private static final Topic<String> ACCOUNTS = new Topic<>("java-9-accounts", TEXT);
  private static final Topic<String> BALANCES = new Topic<>("java-9-balances", TEXT);
  private static final String LEDGER = "ledger";

  private Program() {}

  public static void main(String[] args) {
    try (var client = SeriatimClient.builder(System.getenv("SERIATIM_ENDPOINTS").split(",")).build();
        var producer = client.producerBuilder().sendTimeout(Duration.ofMinutes(1)).build()) {
      for (var topic : List.of(ORDERS, ACCOUNTS, BALANCES)) {
        client.admin().createTopic(topic.name(), new TopicSettings().partitions(1).idWindow(Duration.ofHours(1)));
      }
      useOrders(client, producer);
      useAccounts(client, producer);
    }
    System.out.println("done");
  }

  private static void useOrders(SeriatimClient client, Producer producer) {
    var create = SendRequest.of(ORDERS, "a", "created").withId("create");
    SendResult first = producer.send(create).join();
    SendResult repeat = producer.send(create).join();
    expect(List.of(repeat.isDuplicate(), repeat.receipts().equals(first.receipts())), "[true, true]");

    producer.send(SendRequest.of(ORDERS, "a", "paid").withTimer("late", Duration.ofHours(1), ORDERS.message("ask")));
    producer.send(SendRequest.of(ORDERS, "a", "shipped"));
    producer.flush();
    SendResult cancel = producer.send(SendRequest.of(ORDERS.name(), "a").withTimerCancelled("late")).join();
    expect(cancel.timerCancelled("late"), "Optional[true]");

    expect(read(client, ReadFrom.after(GroupPosition.parse(first.position().toString()))), "[paid, shipped]");
    expect(read(client, ReadFrom.last(1)), "[shipped]");

    try {
      producer.send(SendRequest.of(ORDERS, "a", "other").withId("create"));
      producer.flush();
      throw new AssertionError("the id is free");
    } catch (LostSendsException failure) {
      expect(List.of(failure.errorCode(), failure.count()), "[ID_REUSED, 1]");
    }

    var deletion = client.admin().deleteGroup(ORDERS.name(), "a", new DeleteGroupOptions().why("request 9"));
    expect(List.of(deletion.existed(), deletion.lastSequence()), "[true, 3]");
    expect(read(client, ReadFrom.earliest()), "[]");
    expect(producer.send(create).join().position().sequence(), "4");
  }

  private static List<String> read(SeriatimClient client, ReadFrom start) {
    try (var reader = client.reader(ORDERS).group("a").from(start).untilEnd().open()) {
      return reader.stream().map(TypedReader.Entry::value).toList();
    }
  }

  private static void useAccounts(SeriatimClient client, Producer producer) {
    var settings = new SubscriptionSettings().steps(true).timersInOrder(true).emitsTo(List.of(BALANCES.name()));
    client.admin().createSubscription(ACCOUNTS.name(), LEDGER, settings);
    var first = SendRequest.of(ACCOUNTS, "ann", "a").withId("first");
    SendResult stored = producer.send(first).join();
    Worker worker = client.worker(ACCOUNTS, LEDGER).concurrency(2).start(Program::book);
    try (worker; var emitted = client.reader(BALANCES).group("ann").open()) {
      expect(producer.awaitReply(stored.callReceipt(), LEDGER, TEXT, Duration.ofMinutes(1)), "a");
      expect(producer.call(SendRequest.of(ACCOUNTS, "ann", "b"), LEDGER, TEXT), "ab");
      expect(producer.callAsync(first, LEDGER, TEXT).join(), "a");
      try {
        producer.call(SendRequest.of(ACCOUNTS, "ann", "later"), LEDGER, TEXT);
        throw new AssertionError("the step has replied");
      } catch (CallException failure) {
        expect(List.of(failure.errorCode(), failure.receipt().sequence()), "[NO_REPLY, 3]");
      }
      expect(emitted.stream().limit(3).map(TypedReader.Entry::value).toList(), "[a, ab, abc]");
    }

    client.admin().setState(ACCOUNTS.name(), LEDGER, "ann", TEXT, "corrected");
    try (var states = client.admin().states(ACCOUNTS.name(), LEDGER, "a", TEXT)) {
      expect(states.map(entry -> entry.group() + " " + entry.state()).toList(), "[ann corrected]");
    }
  }

  private static void book(Task task, String value) {
    if (value.equals("later")) {
      task.setTimer("interest", Duration.ofMillis(50), ACCOUNTS.message("c"));
      return;
    }
    String balance = task.state(TEXT).orElse("") + value;
    task.setState(TEXT, balance);
    task.emit(BALANCES, task.group(), balance);
    task.reply(TEXT, balance);
  }

  private static void expect(Object actual, String wanted) {
    if (!actual.toString().equals(wanted)) {
      throw new AssertionError("got " + actual + ", and wanted " + wanted);
    }
  }
}
