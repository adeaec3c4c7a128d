import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import seriatim.client.Message;
import seriatim.client.Producer;
import seriatim.client.SendRequest;
import seriatim.client.SeriatimClient;
import seriatim.client.serde.Serde;

/** Takes the turns of Seriatim's Java client; see turn.ts. */
public final class SeriatimLoad {
  private static final int POOL_BYTES = 16 * 1024 * 1024;
  private static final Map<Integer, byte[][]> POOLS = new HashMap<>();
  private static final Serde<String> TEXT = Serde.string();
  private static int ids;

  private SeriatimLoad() {}

  /** Takes the endpoints, separated by commas. */
  public static void main(String[] arguments) throws InterruptedException {
    try (var client = SeriatimClient.builder(arguments[0].split(",")).build(); var producer = client.producer()) {
      for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
        Turn turn = Turn.parse(lines.nextLine());
        System.out.println(switch (turn.action()) {
          case "consume" -> consume(client, turn);
          case "serve" -> serve(client, turn);
          case "call" -> call(producer, turn);
          default -> produce(producer, turn);
        });
      }
    }
  }

  private static int consume(SeriatimClient client, Turn turn) throws InterruptedException {
    var handled = new AtomicInteger();
    var done = new CountDownLatch(1);
    var worker = client.worker(turn.topic(), turn.subscription()).concurrency(turn.concurrency()).start(task -> {
      if (handled.addAndGet(task.messages().size()) >= turn.messages()) {
        done.countDown();
      }
    });
    try (worker) {
      done.await(turn.nanos(), TimeUnit.NANOSECONDS);
    }
    return handled.get();
  }

  private static int serve(SeriatimClient client, Turn turn) {
    client.worker(turn.topic(), turn.subscription()).start(task -> {
      String count = String.valueOf(Long.parseLong(task.state(TEXT).orElse("0")) + 1);
      task.setState(TEXT, count);
      task.reply(TEXT, count);
    });
    return 0;
  }

  private static int call(Producer producer, Turn turn) {
    var calls = new AtomicInteger();
    long end = System.nanoTime() + turn.nanos();
    Runnable callInTurn = () -> {
      while (System.nanoTime() < end && calls.incrementAndGet() <= turn.messages()) {
        producer.call(SendRequest.of(turn.topic(), "g0", Message.of("1")), turn.subscription(), TEXT);
      }
    };
    var callers = new ArrayList<CompletableFuture<Void>>();
    for (int i = 0; i < turn.concurrency(); i++) {
      callers.add(CompletableFuture.runAsync(callInTurn, action -> new Thread(action).start()));
    }
    callers.forEach(CompletableFuture::join);
    return Math.min(calls.get(), turn.messages());
  }

  private static int produce(Producer producer, Turn turn) {
    byte[][] values = POOLS.computeIfAbsent(turn.bytes(), SeriatimLoad::randomValues);
    var pending = new ArrayDeque<CompletableFuture<?>>();
    long end = System.nanoTime() + turn.nanos();
    int sent = 0;
    for (; sent < turn.messages() && System.nanoTime() < end; sent++) {
      if (pending.size() == turn.concurrency()) {
        pending.remove().join();
      }
      byte[] value = values[sent % values.length];
      String group = "g" + sent % turn.groups();
      var request = SendRequest.of(turn.topic(), group, Message.of(value));
      pending.add(producer.send(turn.action().equals("produce-ids") ? request.withId("id-" + ids++) : request));
    }
    pending.forEach(CompletableFuture::join);
    return sent;
  }

  /** Makes values that no codec can shrink; see bench/support/values.ts. */
  private static byte[][] randomValues(int bytes) {
    var values = new byte[POOL_BYTES / bytes][bytes];
    var random = new SplittableRandom();
    for (byte[] value : values) {
      random.nextBytes(value);
    }
    return values;
  }

  private record Turn(String action, String topic, String subscription, int leader, int messages,
      long nanos, int concurrency, int groups, int bytes) {
    static Turn parse(String line) {
      var words = new Scanner(line);
      return new Turn(words.next(), words.next(), words.next(), words.nextInt(), words.nextInt(),
          (long) (Double.parseDouble(words.next()) * 1e9), words.nextInt(), words.nextInt(), words.nextInt());
    }
  }
}
