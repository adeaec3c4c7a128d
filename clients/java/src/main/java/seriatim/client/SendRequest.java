package seriatim.client;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import seriatim.proto.v1.TimerChange;

/**
 * Messages and timer changes for one group. The broker stores all of them, or none. A request is
 * immutable: each {@code with} method returns a copy.
 *
 * <pre>{@code
 * SendRequest.of("orders", "order-17", Message.of("created"))
 *     .withId("create-17")
 *     .withTimer("unpaid", Duration.ofMinutes(15), Message.of("expired"));
 * }</pre>
 */
public final class SendRequest {
  private static final int ID_BYTES_MAX = 256;

  final List<TimerChange> timers;

  /** The sequence that the first message must get, or 0 for any. */
  final long firstSequence;

  /** Empty for none. */
  final String id;

  final boolean isIndependent;

  private final String topic;
  private final String group;
  private final List<Message> messages;

  private SendRequest(
      String topic,
      String group,
      List<Message> messages,
      List<TimerChange> timers,
      long firstSequence,
      String id,
      boolean isIndependent) {
    this.topic = Objects.requireNonNull(topic, "topic");
    this.group = Objects.requireNonNull(group, "group");
    this.messages = messages;
    this.timers = timers;
    this.firstSequence = firstSequence;
    this.id = id;
    this.isIndependent = isIndependent;
  }

  /** Creates a request. One without messages must change a timer. */
  public static SendRequest of(String topic, String group, Message... messages) {
    return of(topic, group, List.of(messages));
  }

  /** Creates a request with a list of messages. */
  public static SendRequest of(String topic, String group, List<Message> messages) {
    return new SendRequest(topic, group, List.copyOf(messages), List.of(), 0, "", false);
  }

  /** Creates a request with one value, which it serializes at once. */
  public static <T> SendRequest of(Topic<T> topic, String group, T value) {
    return of(topic.name(), group, List.of(topic.message(value)));
  }

  /**
   * Gives the send an id of 1 to 256 bytes. Within the topic's id window, a repeat from any process
   * stores nothing, and gets the first receipts. Other bytes get {@link ErrorCode#ID_REUSED}, so
   * serialize no {@code Set} without a fixed order.
   */
  public SendRequest withId(String newId) {
    Checks.requireArgument(Checks.isName(newId, ID_BYTES_MAX), "an id is 1 to 256 bytes of UTF-8");
    return new SendRequest(topic, group, messages, timers, firstSequence, newId, isIndependent);
  }

  /**
   * Stores only if this is the group's last sequence, which is 0 for a new group. Otherwise the
   * send fails with {@link ErrorCode#SEQUENCE_CONFLICT}.
   */
  public SendRequest withExpectedSequence(long sequence) {
    Checks.requireArgument(
        sequence >= 0 && sequence < Checks.NUMBER_MAX - 1,
        "the expected sequence %d is out of range",
        sequence);
    return new SendRequest(topic, group, messages, timers, sequence + 1, id, isIndependent);
  }

  /**
   * Gives up the order with the group's other pending sends. Use it in a server, where they come
   * from different visitors. An independent send fails alone, halts nothing, and is sent even while
   * its group is halted. A call is always independent.
   */
  public SendRequest independent() {
    return new SendRequest(topic, group, messages, timers, firstSequence, id, true);
  }

  /** Adds a header to each message of the request. The messages of timers stay as they are. */
  public SendRequest withHeader(String name, String text) {
    Checks.requireArgument(!messages.isEmpty(), "the request has no message for the header");
    return withMessages(messages.stream().map(message -> message.withHeader(name, text)).toList());
  }

  /** Sets or replaces a timer, which appends its message to the group after this delay. */
  public SendRequest withTimer(String name, Duration delay, Message message) {
    return withChange(TimerChanges.after(name, delay, message.toWire("")));
  }

  /** Sets or replaces a timer, which appends its message to the group at this time. */
  public SendRequest withTimer(String name, Instant due, Message message) {
    return withChange(TimerChanges.at(name, due, message.toWire("")));
  }

  /** Cancels a timer. See {@link SendResult#timerCancelled}. */
  public SendRequest withTimerCancelled(String name) {
    return withChange(TimerChanges.cancel(name));
  }

  /** Returns the name of the topic. */
  public String topic() {
    return topic;
  }

  /** Returns the message group. */
  public String group() {
    return group;
  }

  /** Returns the messages. */
  public List<Message> messages() {
    return messages;
  }

  /** Returns the id, if the request has one. */
  public Optional<String> id() {
    return id.isEmpty() ? Optional.empty() : Optional.of(id);
  }

  @Override
  public String toString() {
    return "SendRequest[topic=%s, group=%s, messages=%d, timers=%d]"
        .formatted(topic, group, messages.size(), timers.size());
  }

  SendRequest withMessages(List<Message> newMessages) {
    return new SendRequest(topic, group, newMessages, timers, firstSequence, id, isIndependent);
  }

  private SendRequest withChange(TimerChange change) {
    var all = new ArrayList<>(timers);
    all.add(change);
    return new SendRequest(topic, group, messages, all, firstSequence, id, isIndependent);
  }
}
