import io.nats.client.Connection;
import io.nats.client.ConsumeOptions;
import io.nats.client.Nats;
import java.io.IOException;
import java.time.Duration;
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

/** Takes the turns of jnats; see turn.ts. */
public final class NatsLoad {
  private static final int POOL_BYTES = 16 * 1024 * 1024;
  private static final Map<Integer, byte[][]> POOLS = new HashMap<>();
  private static final ConsumeOptions PULL = ConsumeOptions.builder().batchSize(2000).build();
  private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(30);

  private NatsLoad() {}

  /** Takes the endpoints, separated by commas. */
  public static void main(String[] arguments) throws Exception {
    var servers = new ArrayList<Connection>();
    try {
      for (String endpoint : arguments[0].split(",")) {
        servers.add(Nats.connect("nats://" + endpoint));
      }
      for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
        Turn turn = Turn.parse(lines.nextLine());
        Connection server = servers.get(turn.leader());
        System.out.println(turn.action().equals("consume") ? consume(server, turn) : produce(server, turn));
      }
    } finally {
      // Their threads would keep a failed program alive.
      for (Connection server : servers) {
        server.close();
      }
    }
  }

  private static int consume(Connection server, Turn turn) throws Exception {
    var handled = new AtomicInteger();
    var done = new CountDownLatch(1);
    var consumer = server.getConsumerContext(turn.topic(), turn.subscription());
    var running = consumer.consume(PULL, message -> {
      message.ack();
      if (handled.incrementAndGet() >= turn.messages()) {
        done.countDown();
      }
    });
    try (running) {
      done.await(turn.seconds(), TimeUnit.SECONDS);
    }
    server.flush(FLUSH_TIMEOUT);
    consumer.getConsumerInfo();
    return handled.get();
  }

  private static int produce(Connection server, Turn turn) throws IOException {
    var stream = server.jetStream();
    byte[][] values = POOLS.computeIfAbsent(turn.bytes(), NatsLoad::randomValues);
    var pending = new ArrayDeque<CompletableFuture<?>>();
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(turn.seconds());
    int sent = 0;
    for (; sent < turn.messages() && System.nanoTime() < end; sent++) {
      if (pending.size() == turn.concurrency()) {
        pending.remove().join();
      }
      byte[] value = values[sent % values.length];
      pending.add(stream.publishAsync(turn.topic() + ".g" + sent % turn.groups(), value));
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
      int seconds, int concurrency, int groups, int bytes) {
    static Turn parse(String line) {
      var words = new Scanner(line);
      return new Turn(words.next(), words.next(), words.next(), words.nextInt(), words.nextInt(),
          words.nextInt(), words.nextInt(), words.nextInt(), words.nextInt());
    }
  }
}
