import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.atomic.AtomicInteger;
import seriatim.client.SeriatimClient;
import seriatim.client.Topic;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;

/** Runs typed steps with the Java client; see ../typed-steps/run-main.ts. */
public final class TypedSteps {
  private static final Topic<Deposit> ACCOUNTS = new Topic<>("accounts", JsonSerde.of(Deposit.class));

  private TypedSteps() {}

  /** Takes the endpoint and the mode. */
  public static void main(String[] arguments) throws ReflectiveOperationException, InterruptedException {
    Serde<Account> states = states(arguments[1].equals("keep") ? "keepUnknownFields" : "of");
    try (var client = SeriatimClient.builder(arguments[0]).build()) {
      for (var words = new Scanner(System.in); words.hasNext(); ) {
        System.out.println(work(client, states, words.next(), words.nextInt(), words.nextInt()));
      }
    }
  }

  /** Only the other clone's client needs {@code keepUnknownFields}, and it may lack it. */
  @SuppressWarnings("unchecked")
  private static Serde<Account> states(String factory) throws ReflectiveOperationException {
    return (Serde<Account>) JsonSerde.class.getMethod(factory, Class.class).invoke(null, Account.class);
  }

  private static int work(SeriatimClient client, Serde<Account> states, String subscription, int milliseconds,
      int concurrency) throws InterruptedException {
    var handled = new AtomicInteger();
    var worker = client.worker(ACCOUNTS, subscription).concurrency(concurrency).start((task, deposit) -> {
      Account old = task.state(states).orElseThrow();
      task.setState(states, new Account(old.cents() + deposit.cents(), old.owner(), old.limits(), old.lines()));
      handled.incrementAndGet();
    });
    try (worker) {
      Thread.sleep(milliseconds);
    }
    return handled.get();
  }

  record Deposit(long cents, String by) {}

  record Owner(String name) {}

  record Line(String id, String item, long cents) {}

  record Account(long cents, Owner owner, Map<String, Long> limits, List<Line> lines) {}
}
