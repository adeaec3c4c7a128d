package seriatim.driver;

import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import seriatim.client.SeriatimClient;
import seriatim.client.Topic;
import seriatim.client.Worker;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;

/** A worker with an older or a newer type of one account. */
final class Deposits {
  record Deposit(long cents, String by) {}

  interface Account<A> {
    A after(Deposit deposit);
  }

  record Older(long cents, Owner owner, Map<String, Card> cards) implements Account<Older> {
    record Owner(String name) {}

    record Card(long limit) {}

    @Override
    public Older after(Deposit deposit) {
      var next = new HashMap<>(cards);
      next.compute("main", (key, card) -> new Card(card.limit + 1));
      next.remove(deposit.by);
      return new Older(cents + deposit.cents, owner, next);
    }
  }

  record Newer(
      long cents,
      Owner owner,
      Map<String, Card> cards,
      boolean frozen,
      long ledger,
      BigDecimal rate,
      OffsetDateTime opened,
      List<String> visitors)
      implements Account<Newer> {
    record Owner(String name, String email) {}

    record Card(long limit, String label) {}

    Newer {
      visitors = List.copyOf(visitors);
    }

    @Override
    public Newer after(Deposit deposit) {
      var next = new HashMap<>(cards);
      next.compute("main", (key, card) -> new Card(card.limit + 1, card.label));
      next.remove(deposit.by);
      var all = Stream.concat(visitors.stream(), Stream.of(deposit.by)).toList();
      return new Newer(cents + deposit.cents, owner, next, frozen, ledger, rate, opened, all);
    }
  }

  private Deposits() {}

  static Map<String, ?> handleOne(SeriatimClient client, Command command) {
    return command.shape().equals("older")
        ? handleOne(client, command, Older.class)
        : handleOne(client, command, Newer.class);
  }

  private static <A extends Account<A>> Map<String, ?> handleOne(
      SeriatimClient client, Command command, Class<A> type) {
    Serde<A> accounts = JsonSerde.of(type);
    var deposits = new Topic<>(command.topic(), JsonSerde.of(Deposit.class));
    var handled = new CompletableFuture<Void>();
    try (Worker worker =
        client
            .worker(deposits, command.subscription())
            .start(
                (task, deposit) -> {
                  try {
                    task.setState(accounts, task.state(accounts).orElseThrow().after(deposit));
                    handled.complete(null);
                  } catch (RuntimeException error) {
                    handled.completeExceptionally(error);
                    throw error;
                  }
                })) {
      CompletableFuture.anyOf(handled, worker.ended()).join();
    }
    return Map.of();
  }
}
