package seriatim.driver;

import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import seriatim.client.SeriatimClient;
import seriatim.client.Topic;
import seriatim.client.Worker;
import seriatim.client.serde.JsonSerde;
import seriatim.client.serde.Serde;

/** A worker with an older or a newer type of one account. */
final class Deposits {
  record Deposit(long cents, String by, boolean reversesNotes) {
    String addedName() {
      return by + "+";
    }

    <E extends Entry<E>> Map<String, E> book(Map<String, E> entries, E added) {
      var next = new HashMap<>(entries);
      next.compute("main", (key, entry) -> entry.increased());
      next.remove(by);
      next.put(addedName(), added);
      return next;
    }

    <E extends Entry<E>> List<E> book(
        List<E> entries, Function<E, String> name, E added, boolean reverses) {
      var next = new ArrayList<>(entries);
      next.replaceAll(entry -> name.apply(entry).equals("main") ? entry.increased() : entry);
      next.removeIf(entry -> name.apply(entry).equals(by));
      next.add(added);
      if (reverses) {
        Collections.reverse(next);
      }
      return next;
    }
  }

  interface Entry<E> {
    E increased();
  }

  interface Account<A> {
    A after(Deposit deposit);
  }

  record Older(long cents, Owner owner, Map<String, Card> cards, List<Line> lines, List<Note> notes)
      implements Account<Older> {
    record Owner(String name) {}

    record Card(long count) implements Entry<Card> {
      @Override
      public Card increased() {
        return new Card(count + 1);
      }
    }

    record Line(String id, long count) implements Entry<Line> {
      @Override
      public Line increased() {
        return new Line(id, count + 1);
      }
    }

    record Note(String text, long count) implements Entry<Note> {
      @Override
      public Note increased() {
        return new Note(text, count + 1);
      }
    }

    @Override
    public Older after(Deposit deposit) {
      var line = new Line(deposit.addedName(), deposit.cents);
      var note = new Note(deposit.addedName(), deposit.cents);
      return new Older(
          cents + deposit.cents,
          owner,
          deposit.book(cards, new Card(deposit.cents)),
          deposit.book(lines, Line::id, line, true),
          deposit.book(notes, Note::text, note, deposit.reversesNotes));
    }
  }

  record Newer(
      long cents,
      Owner owner,
      Map<String, Card> cards,
      List<Line> lines,
      List<Note> notes,
      boolean frozen,
      long ledger,
      BigDecimal rate,
      OffsetDateTime opened)
      implements Account<Newer> {
    record Owner(String name, String email) {}

    record Card(long count, String label) implements Entry<Card> {
      @Override
      public Card increased() {
        return new Card(count + 1, label);
      }
    }

    record Line(String id, long count, String label) implements Entry<Line> {
      @Override
      public Line increased() {
        return new Line(id, count + 1, label);
      }
    }

    record Note(String text, long count, String label) implements Entry<Note> {
      @Override
      public Note increased() {
        return new Note(text, count + 1, label);
      }
    }

    @Override
    public Newer after(Deposit deposit) {
      var line = new Line(deposit.addedName(), deposit.cents, deposit.by);
      var note = new Note(deposit.addedName(), deposit.cents, deposit.by);
      return new Newer(
          cents + deposit.cents,
          owner,
          deposit.book(cards, new Card(deposit.cents, deposit.by)),
          deposit.book(lines, Line::id, line, true),
          deposit.book(notes, Note::text, note, deposit.reversesNotes),
          frozen,
          ledger,
          rate,
          opened);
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
                  } finally {
                    handled.complete(null);
                  }
                })) {
      CompletableFuture.anyOf(handled, worker.ended()).join();
    }
    return Map.of();
  }
}
