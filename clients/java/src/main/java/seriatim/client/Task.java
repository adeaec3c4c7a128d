package seriatim.client;

import static seriatim.client.SeriatimException.require;
import java.util.*;
import seriatim.proto.v1.Effects;

/** The next messages of one group, in order. */
public final class Task {
  final seriatim.proto.v1.Task wire;
  private final List<Message> messages;
  private final Effects.Builder effects = Effects.newBuilder();
  volatile int doneMessages, postponeMs;
  volatile String reason;
  volatile boolean cancelled;
  Thread thread; // The handler's thread while it runs. The worker's lock guards it.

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

  /** Gives the token of the group's lease. Refuse a write if you have seen a higher token. */
  public seriatim.proto.v1.FencingToken token() { return wire.getToken(); }

  /** With steps, gives the group's state before this task. It is empty if there is none. */
  public com.google.protobuf.ByteString state() { return wire.getState(); }

  /** With steps, fill this from one thread at a time. It takes effect if the task is done. */
  public Effects.Builder effects() { return effects; }

  /** Says that the first messages are done. If the handler then throws, the next one fails. */
  public void markDone(int count) { doneMessages = Objects.checkIndex(count, messages.size() + 1); }

  /** Delays the group by at most a day, and counts no failure. Return from the handler next. */
  public void postpone(java.time.Duration delay, String why) {
    reason = "%.1024s".formatted(why);
    postponeMs = delay.toDays() > 0 ? 86_400_000 : (int) Math.max(1, delay.toMillis());
  }

  /** Tells whether the task is lost. The worker then also interrupts the handler's thread. */
  public boolean isCancelled() { return cancelled; }

  /** Tasks with the same key never run at once. Each partition has an empty group of its own. */
  Object orderKey() { return group().isEmpty() ? wire.getPartition() : group(); }

  /** Refuses what would end the stream, or arrive changed. The node checks the rest. */
  Effects checkedEffects() throws java.io.IOException {
    for (var timer : effects.getTimersBuilderList()) timer.setAfterMs(Math.max(0, timer.getAfterMs()));
    Effects all = effects.build();
    require(all.getSerializedSize() <= 4 << 20 && all.getEmitsCount() + all.getTimersCount() <= 1_024
        && all.getTimersList().stream().allMatch(t -> (t.getAfterMs() | t.getAtMs()) >> 53 == 0),
        "INVALID_ARGUMENT", "the effects exceed 2 MiB or 1,024 emits and timers, or a time is out of range");
    require(Effects.parseFrom(all.toByteString()).equals(all), "INVALID_MESSAGE", "the effects have a lone surrogate");
    return all;
  }

  void cancel() {
    cancelled = true;
    if (thread != null) thread.interrupt();
  }
}
