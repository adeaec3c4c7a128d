package seriatim.client;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** The calls of a client that wait for replies. */
final class ReplyWaits {
  private static final int WAITS_MAX = 100_000;

  /** Subscriptions come and go while a client lives. */
  static final int LINES_MAX = 10_000;

  private record Place(String topic, String subscription) {}

  private final StreamLinks links;
  private final Map<Place, ReplyLine> lines = new ConcurrentHashMap<>();
  private final AtomicInteger waits = new AtomicInteger();

  ReplyWaits(StreamLinks links) {
    this.links = links;
  }

  void requireSpace() {
    Checks.require(
        waits.get() < WAITS_MAX, ErrorCode.BUFFER_FULL, "%d calls wait for replies", WAITS_MAX);
  }

  /** Throws unless a call to this subscription can get a reply. It may ask a node. */
  void requireAnswerable(String topic, String subscription, long timeoutMs) {
    requireSpace();
    line(topic, subscription).check(timeoutMs);
  }

  void add(ReplyWait<?> wait, CallReceipt receipt) {
    wait.receipt = receipt;
    wait.startTimer();
    waits.incrementAndGet();
    wait.future.whenComplete((reply, error) -> waits.decrementAndGet());
    line(receipt.topic(), wait.subscription).add(wait);
  }

  ReplyLine line(String topic, String subscription) {
    if (lines.size() > LINES_MAX) {
      // A forgotten line still serves its open waits.
      lines.clear();
    }
    return lines.computeIfAbsent(
        new Place(topic, subscription), place -> new ReplyLine(links, topic, subscription));
  }
}
