import java.util.ArrayDeque;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import seriatim.client.Message;
import seriatim.client.Producer;
import seriatim.client.SeriatimClient;

/** Takes the turns of Seriatim's Java client; see turn.ts. */
public final class SeriatimLoad {
  private SeriatimLoad() {}

  /** Takes the endpoints, separated by commas. */
  public static void main(String[] arguments) throws InterruptedException {
    try (var client = SeriatimClient.builder(arguments[0].split(",")).build(); var producer = client.producer()) {
      for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
        Turn turn = Turn.parse(lines.nextLine());
        System.out.println(turn.action().equals("consume") ? consume(client, turn) : produce(producer, turn));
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
      done.await(turn.seconds(), TimeUnit.SECONDS);
    }
    return handled.get();
  }

  private static int produce(Producer producer, Turn turn) {
    var value = new byte[turn.bytes()];
    var pending = new ArrayDeque<CompletableFuture<?>>();
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(turn.seconds());
    int sent = 0;
    for (; sent < turn.messages() && System.nanoTime() < end; sent++) {
      if (pending.size() == turn.concurrency()) {
        pending.remove().join();
      }
      pending.add(producer.send(turn.topic(), "g" + sent % turn.groups(), Message.of(value)));
    }
    pending.forEach(CompletableFuture::join);
    return sent;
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
