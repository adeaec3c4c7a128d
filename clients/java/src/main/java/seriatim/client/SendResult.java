package seriatim.client;

import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;

/** What the broker has stored for a send. */
public final class SendResult {
  private final GroupKey key;
  private final List<Receipt> receipts;
  private final long routeEpoch;
  private final boolean duplicate;
  private final Map<String, Boolean> cancels;

  SendResult(
      GroupKey key,
      List<Receipt> receipts,
      long routeEpoch,
      boolean duplicate,
      Map<String, Boolean> cancels) {
    this.key = key;
    this.receipts = receipts;
    this.routeEpoch = routeEpoch;
    this.duplicate = duplicate;
    this.cancels = cancels;
  }

  /** Returns one receipt for each message, in their order. */
  public List<Receipt> receipts() {
    return receipts;
  }

  /**
   * Returns the position of the last message.
   *
   * @throws NoSuchElementException if the send had no message
   */
  public GroupPosition position() {
    return new GroupPosition(routeEpoch, last().sequence());
  }

  /**
   * Returns what {@link Producer#awaitReply} needs to wait for the reply to the last message.
   *
   * @throws NoSuchElementException if the send had no message
   */
  public CallReceipt callReceipt() {
    Receipt last = last();
    return new CallReceipt(
        key.topic(), key.group(), last.partition(), last.offset(), last.sequence(), routeEpoch);
  }

  /** Tells whether an earlier send with the same id has stored the messages. */
  public boolean isDuplicate() {
    return duplicate;
  }

  /**
   * Tells whether the cancel of this timer has found it pending. The broker says that only for a
   * send without messages, and not after a lost answer.
   */
  public Optional<Boolean> timerCancelled(String name) {
    TimerChanges.requireName(name);
    return Optional.ofNullable(cancels.get(name));
  }

  @Override
  public String toString() {
    return "SendResult[receipts=" + receipts + ", duplicate=" + duplicate + "]";
  }

  private Receipt last() {
    if (receipts.isEmpty()) {
      throw new NoSuchElementException("the send had no message");
    }
    return receipts.get(receipts.size() - 1);
  }
}
