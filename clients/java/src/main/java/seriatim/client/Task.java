package seriatim.client;

import java.util.*;

/** The next messages of one group, in order. */
public final class Task {
  final seriatim.proto.v1.Task wire;
  private final List<Message> messages;
  volatile int doneMessages;
  volatile boolean cancelled;
  Thread thread; // The handler's thread while it runs. The worker's lock guards it.

  /** Orders a group's leases. Let your database refuse a write if it has seen a higher token. */
  public record Token(long generation, long routeEpoch, long epoch, long counter) implements Comparable<Token> {
    @Override public int compareTo(Token other) { return Arrays.compare(fields(), other.fields()); }

    private long[] fields() { return new long[] {generation, routeEpoch, epoch, counter}; }
  }

  Task(seriatim.proto.v1.Task wire) {
    this.wire = wire;
    messages = wire.getMessagesList().stream()
        .map(each -> new Message(each.getKey(), each.getValue(), each.getHeadersList())).toList();
  }

  /** Gives the message group. It is empty for messages without a group. */
  public String group() { return wire.getGroup(); }

  /** Gives at least one message. */
  public List<Message> messages() { return messages; }

  /** Gives the partition, offset and sequence of the message with this index. */
  public Receipt receipt(int i) { return new Receipt(wire.getPartition(), wire.getOffsets(i), wire.getSequences(i)); }

  /** Gives 1 for the first delivery, and a higher number after failures. */
  public int attempt() { return wire.getAttempt(); }

  /** Gives the fencing token of the group's lease. */
  public Token token() {
    var token = wire.getToken();
    return new Token(token.getGeneration(), token.getRouteEpoch(), token.getEpoch(), token.getCounter());
  }

  /** Says that the first messages are done. If the handler then throws, the next one fails. */
  public void markDone(int count) { doneMessages = Objects.checkIndex(count, messages.size() + 1); }

  /** Tells whether the task is lost. The worker then also interrupts the handler's thread. */
  public boolean isCancelled() { return cancelled; }

  void cancel() {
    cancelled = true;
    if (thread != null) thread.interrupt();
  }
}
