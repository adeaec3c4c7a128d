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
  private static final Account FIRST =
      new Account(0, new Owner("Ann", "ann@example.com"), Map.of("day", 500L), List.of("new", "web"));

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

  /** The other clone's client may lack one of the factories. */
  @SuppressWarnings("unchecked")
  private static Serde<Account> states(String factory) throws ReflectiveOperationException {
    return (Serde<Account>) JsonSerde.class.getMethod(factory, Class.class).invoke(null, Account.class);
  }

  private static int work(SeriatimClient client, Serde<Account> states, String subscription, int milliseconds,
      int concurrency) throws InterruptedException {
    var handled = new AtomicInteger();
    var worker = client.worker(ACCOUNTS, subscription).concurrency(concurrency).start((task, deposit) -> {
      Account old = task.state(states).orElse(FIRST);
      task.setState(states, new Account(old.cents() + deposit.cents(), old.owner(), old.limits(), old.tags()));
      handled.incrementAndGet();
    });
    try (worker) {
      Thread.sleep(milliseconds);
    }
    return handled.get();
  }

  record Deposit(long cents, String by) {}

  record Owner(String name, String email) {}

  record Account(long cents, Owner owner, Map<String, Long> limits, List<String> tags) {}
}
