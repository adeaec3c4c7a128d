import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.CountDownLatch;
import seriatim.client.Message;
import seriatim.client.Producer;
import seriatim.client.Receipt;
import seriatim.client.RejectException;
import seriatim.client.SeriatimClient;
import seriatim.client.SeriatimException;
import seriatim.client.Task;
import seriatim.client.Worker;
import seriatim.proto.v1.CreateSubscriptionRequest;
import seriatim.proto.v1.CreateTopicRequest;
import seriatim.proto.v1.PoisonPolicy;
import seriatim.proto.v1.TimerChange;

/** Written for commit cb7c6bed. */
final class Program {
  private static final String ORDERS = "java-8-orders";
  private static final String DEAD = "java-8-dead";
  private static final String ACCOUNTS = "java-8-accounts";
  private static final String BALANCES = "java-8-balances";

  private Program() {}

  public static void main(String[] args) throws InterruptedException {
    try (var client = SeriatimClient.builder(System.getenv("SERIATIM_ENDPOINTS").split(",")).build();
        var producer = client.producer(Duration.ofMinutes(1), 1 << 20)) {
      for (String topic : List.of(ORDERS, DEAD, ACCOUNTS, BALANCES)) {
        expect(client.createTopic(CreateTopicRequest.newBuilder().setName(topic).setPartitions(1)).getName(), topic);
      }
      sendOrders(producer);
      handleOrders(client);
      runSteps(client, producer);
    }
    System.out.println("done");
  }

  private static void sendOrders(Producer producer) {
    var any = OptionalLong.empty();
    var unpaid = List.of(timer("unpaid", 3_600_000, "expired").build());
    var first = Message.of("created").withHeader("from", "shop");
    Receipt created = producer.send(ORDERS, "a", any, unpaid, first).join().get(0);
    expect(List.of(created.partition(), created.sequence()), "[0, 1]");
    try {
      producer.send(ORDERS, "a", 0, Message.of("twice")).join();
      throw new AssertionError("the send has no conflict");
    } catch (CompletionException failure) {
      var error = SeriatimException.from(failure.getCause());
      expect(List.of(error.code(), error.outcome(), error.currentSequence()), "[SEQUENCE_CONFLICT, NOT_APPLIED, 1]");
    }
    producer.resumeGroup(ORDERS, "a");
    var cancel = List.of(TimerChange.newBuilder().setName("unpaid").setCancel(true).build());
    var receipts = producer.send(ORDERS, "a", OptionalLong.of(1), cancel, Message.of("paid"), Message.of("bad"));
    expect(receipts.join().stream().map(Receipt::sequence).toList(), "[2, 3]");
    var remind = List.of(timer("remind", 50, "reminder").setTimersOnly(true).build());
    producer.send(ORDERS, "a", any, remind, Message.of("")).join();
  }

  private static void handleOrders(SeriatimClient client) throws InterruptedException {
    client.createSubscription(subscription(ORDERS, "billing").setBackoffMs(10)
        .setPoisonPolicy(PoisonPolicy.POISON_POLICY_SKIP).setDeadLetterTopic(DEAD));
    var seen = new CopyOnWriteArraySet<String>();
    Map<String, Message> messages = new ConcurrentHashMap<>();
    var reminded = new CountDownLatch(1);
    Worker worker = client.worker(ORDERS, "billing").concurrency(2).taskTimeout(Duration.ofMinutes(1)).start(task -> {
      Message message = task.messages().get(0);
      messages.put(message.text(), message);
      String attempt = message.text() + "/" + task.attempt();
      boolean isNew = seen.add(attempt);
      switch (attempt) {
        case "created/1" -> {
          if (isNew) {
            task.postpone(Duration.ofMillis(50), "the bank is busy");
          }
        }
        case "paid/1" -> throw new IllegalStateException("the bank is down");
        case "bad/1" -> throw new RejectException("no such order");
        case "reminder/1" -> reminded.countDown();
        default -> task.markDone(1);
      }
    });
    reminded.await();
    worker.stop(Duration.ofSeconds(30));
    worker.ended().join();
    expect(seen, "[created/1, paid/1, paid/2, bad/1, reminder/1]");
    expect(messages.get("created").header("from"), "Optional[shop]");
    expect(messages.get("reminder").header("seriatim-timer"), "Optional[remind]");
    expect(firstValues(client, DEAD, 1), "[bad]");
  }

  private static void runSteps(SeriatimClient client, Producer producer) throws InterruptedException {
    client.createSubscription(subscription(ACCOUNTS, "ledger").setSteps(true).addEmitsTo(BALANCES));
    producer.send(ACCOUNTS, "ann", Message.of("a"), Message.of(new byte[] {'b'})).join();
    Worker worker = client.worker(ACCOUNTS, "ledger").start(Program::book);
    try (worker) {
      expect(firstValues(client, BALANCES, 4), "[a, ab, abc, d]");
    }
  }

  private static void book(Task task) {
    Message message = task.messages().get(0);
    ByteString balance = task.state().concat(message.value());
    var effects = task.effects();
    effects.addEmitsBuilder().setTopic(BALANCES).getMessageBuilder().setMessageGroup(task.group()).setValue(balance);
    switch (message.text()) {
      case "a" -> effects.setState(balance).addTimers(timer("fee", 3_600_000, "never"));
      case "b" -> effects.setState(balance).addTimers(TimerChange.newBuilder().setName("fee").setCancel(true))
          .addTimers(timer("interest", 50, "c"));
      case "c" -> effects.setClearsState(true).addTimers(timer("statement", 50, "d"));
      default -> effects.setState(balance);
    }
  }

  /** Consumes a topic that has one group. */
  private static List<String> firstValues(SeriatimClient client, String topic, int count) throws InterruptedException {
    client.createSubscription(subscription(topic, "check"));
    Map<Long, String> values = new ConcurrentSkipListMap<>();
    var missing = new CountDownLatch(count);
    Worker worker = client.worker(topic, "check").messagesPerTask(10).start(task -> {
      for (int at = 0; at < task.messages().size(); at++) {
        if (values.put(task.receipt(at).sequence(), task.messages().get(at).text()) == null) {
          missing.countDown();
        }
      }
    });
    try (worker) {
      missing.await();
    }
    return List.copyOf(values.values());
  }

  private static CreateSubscriptionRequest.Builder subscription(String topic, String name) {
    return CreateSubscriptionRequest.newBuilder().setTopic(topic).setName(name);
  }

  private static TimerChange.Builder timer(String name, long afterMs, String value) {
    var timer = TimerChange.newBuilder().setName(name).setAfterMs(afterMs);
    timer.getMessageBuilder().setValue(ByteString.copyFromUtf8(value));
    return timer;
  }

  private static void expect(Object actual, String wanted) {
    if (!actual.toString().equals(wanted)) {
      throw new AssertionError("got " + actual + ", and wanted " + wanted);
    }
  }
}
