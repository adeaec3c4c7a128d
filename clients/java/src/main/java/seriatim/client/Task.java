package seriatim.client;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import seriatim.client.internal.Values;
import seriatim.client.serde.Deserializer;
import seriatim.client.serde.Serializer;
import seriatim.proto.v1.Effects;
import seriatim.proto.v1.Emit;
import seriatim.proto.v1.FencingToken;
import seriatim.proto.v1.Reply;
import seriatim.proto.v1.TimerChange;

/**
 * The next messages of one group, in order. Use a task from one thread at a time, and only until
 * its handler returns.
 *
 * <p>In a subscription with steps, a task also has the group's state, and records <i>effects</i>: a
 * new state, emits, timer changes and replies. The broker commits them together with the
 * acknowledgement. If the handler throws, none of them takes effect.
 */
public final class Task {
  /** More would end the stream. Up to this size, the node applies its own limit of 2 MiB. */
  private static final int EFFECTS_BYTES_MAX = 4 << 20;

  private static final int SENDS_MAX = 1_024;

  final seriatim.proto.v1.Task wire;

  /** The number of its messages. */
  final int size;

  volatile int doneMessages;
  volatile PostponeException postponement;

  private final Delivery delivery;
  private final WorkerSettings settings;

  /** The index of this task's first message in the delivery. */
  private final int first;

  private final StepState state;

  /** Null until the handler records an effect. */
  private Effects.Builder effects;

  private final StepTraces traces;

  Task(Delivery delivery, WorkerSettings settings, int first, int count, ByteString state) {
    this.wire = delivery.wire;
    this.delivery = delivery;
    this.settings = settings;
    this.first = first;
    this.size = count;
    this.state = new StepState(state, delivery::merge);
    this.traces = new StepTraces(settings.telemetry());
  }

  /** Returns the name of the topic. */
  public String topic() {
    return settings.open().getTopic();
  }

  /** Returns the name of the subscription. */
  public String subscription() {
    return settings.open().getSubscription();
  }

  /** Returns the message group. It is empty for messages without a group. */
  public String group() {
    return wire.getGroup();
  }

  /**
   * Returns the task's only message, with its sequence and time stamp.
   *
   * @throws IllegalStateException if the worker has a {@code messagesPerTask} above 1
   */
  public StoredMessage message() {
    requireSingleMessages();
    return stored(0);
  }

  /**
   * Returns the {@linkplain StoredMessage#messageId id} of the task's only message. Use it to
   * recognize a repeat.
   *
   * @throws IllegalStateException if the worker has a {@code messagesPerTask} above 1
   */
  public String messageId() {
    return message().messageId(topic());
  }

  /** Returns the {@linkplain StoredMessage#messageId id} of the message with this index. */
  public String messageId(int index) {
    return stored(index).messageId(topic());
  }

  /** Returns at least one message, with its sequence and time stamp. */
  public List<StoredMessage> messages() {
    if (wire.getPartsCount() > 0) {
      return parts().stream()
          .flatMap(
              part ->
                  IntStream.range(0, part.getMessagesCount()).mapToObj(at -> storedOf(part, at)))
          .toList();
    }
    return IntStream.range(0, size).mapToObj(this::stored).toList();
  }

  /**
   * Deserializes the task's only message.
   *
   * @throws RejectException if the bytes are invalid
   * @throws IllegalStateException if the worker has a {@code messagesPerTask} above 1
   */
  public <T> T value(Deserializer<T> deserializer) {
    requireSingleMessages();
    return decode(messageAt(0), deserializer);
  }

  /**
   * Deserializes all messages. Call it before {@link #markDone}: the messages of a failed task then
   * come again one by one, and only the unreadable one is rejected.
   *
   * @throws RejectException if the bytes are invalid
   */
  public <T> List<T> values(Deserializer<T> deserializer) {
    return IntStream.range(0, size)
        .mapToObj(index -> decode(messageAt(index), deserializer))
        .toList();
  }

  /** Returns 1 for the first delivery, and a higher number after failures. */
  public int attempt() {
    return parts().get(0).getAttempt();
  }

  /** Returns the token of the group's lease. */
  public LeaseToken leaseToken() {
    return tokenOf(wire);
  }

  /**
   * Tells whether the task is lost. The worker then also interrupts the handler's thread. So wait
   * for a future with {@code get}, because {@code join} ignores the interrupt.
   */
  public boolean isCancelled() {
    return delivery.isCancelled();
  }

  /** Tells whether {@link seriatim.client.admin.Admin#cancel} is why the task is lost. */
  public boolean isMessageCancelled() {
    return delivery.isMessageCancelled;
  }

  /**
   * Says how many of the first messages are done, in total. If the handler then throws, the next
   * one fails.
   */
  public void markDone(int count) {
    doneMessages = Objects.checkIndex(count, size + 1);
  }

  /** Does what a {@link PostponeException} does, without throwing. Return from the handler next. */
  public void postpone(Duration delay, String why) {
    postponement = new PostponeException(delay, why);
  }

  /**
   * Returns the group's state, if it has one, with the changes of this task. If the bytes are
   * invalid, this method throws, and the worker parks the group.
   */
  public <S> Optional<S> state(Deserializer<S> deserializer) {
    return state.read(Objects.requireNonNull(deserializer, "deserializer"));
  }

  /**
   * Sets the group's state, with up to 64 KiB. No bytes mean no state. A JSON state keeps the
   * stored fields that its type does not read. If one would be lost, the step fails after the
   * handler has returned.
   */
  public <S> void setState(Serializer<? super S> serializer, S state) {
    this.state.set(serializer, Values.encode(serializer, state));
  }

  /** Stores exactly this state. It keeps no unknown field. */
  public <S> void replaceState(Serializer<? super S> serializer, S state) {
    this.state.replace(Values.encode(serializer, state));
  }

  /** Removes the group's state. */
  public void clearState() {
    state.replace(ByteString.EMPTY);
  }

  /** Sends a message once, to a topic that the subscription names in {@code emitsTo}. */
  public void emit(String topic, String group, Message message) {
    Checks.name("topic", topic);
    Checks.name("group", group);
    recorded()
        .addEmits(Emit.newBuilder().setTopic(topic).setMessage(traces.ofEmit(message, group)));
  }

  /** Sends a value once, to a topic that the subscription names in {@code emitsTo}. */
  public <T> void emit(Topic<T> topic, String group, T value) {
    emit(topic.name(), group, topic.message(value));
  }

  /**
   * Sets or replaces a timer, which appends its message to this group. The delay counts from the
   * {@link StoredMessage#timestamp} of the task's last message, however late the handler runs.
   */
  public void setTimer(String name, Duration delay, Message message) {
    recorded().addTimers(TimerChanges.after(name, delay, traces.ofTimer(message)));
  }

  /** Sets or replaces a timer, which appends its message to this group at that time. */
  public void setTimer(String name, Instant due, Message message) {
    recorded().addTimers(TimerChanges.at(name, due, traces.ofTimer(message)));
  }

  /**
   * Sets a timer whose message also reaches the other subscriptions with steps. They can cancel or
   * replace it too.
   */
  public void setSharedTimer(String name, Duration delay, Message message) {
    share(TimerChanges.after(name, delay, traces.ofTimer(message)));
  }

  /** Does what {@link #setSharedTimer(String, Duration, Message)} does, for a time. */
  public void setSharedTimer(String name, Instant due, Message message) {
    share(TimerChanges.at(name, due, traces.ofTimer(message)));
  }

  /** Cancels a timer of this group, if it is pending. */
  public void cancelTimer(String name) {
    recorded().addTimers(TimerChanges.cancel(name));
  }

  /**
   * Answers the caller of the task's last message, with up to 64 KiB. Without steps, it does
   * nothing.
   */
  public <R> void reply(Serializer<? super R> serializer, R value) {
    reply(size - 1, serializer, value);
  }

  /** Answers the caller of the message with this index. Each message can have one reply. */
  public <R> void reply(int index, Serializer<? super R> serializer, R value) {
    var reply =
        Reply.newBuilder()
            .setSequence(wire.getSequences(inDelivery(index)))
            .setValue(Values.encode(serializer, value));
    if (wire.getCanPark()) {
      recorded().addReplies(reply);
    }
  }

  List<seriatim.proto.v1.Task> parts() {
    return delivery.parts();
  }

  /** Adds the new state to the effects. It may wait for a node. */
  void finishState() {
    state.finish(wire.getCanPark());
    if (state.isChanged()) {
      recorded().setState(state.bytes()).setClearsState(state.bytes().isEmpty());
    }
  }

  /** Returns null for none. It refuses what would end the stream, or arrive changed. */
  Effects checkedEffects() {
    if (effects == null) {
      return null;
    }
    Effects all = traces.fit(effects.build());
    Checks.requireArgument(
        all.getSerializedSize() <= EFFECTS_BYTES_MAX
            && all.getEmitsCount() + all.getTimersCount() <= SENDS_MAX,
        "the effects exceed 2 MiB, or 1,024 emits and timer changes");
    Checks.requireArgument(all.getRepliesCount() <= size, "a message can have only one reply");
    all.getTimersList().forEach(timer -> checkHeaders(timer.getMessage()));
    all.getEmitsList().forEach(emit -> checkHeaders(emit.getMessage()));
    return all.getSerializedSize() == 0 ? null : all;
  }

  private static void checkHeaders(seriatim.proto.v1.Message message) {
    Checks.require(
        message.getHeadersCount() <= SendEncoder.HEADERS_MAX,
        ErrorCode.INVALID_MESSAGE,
        "a message has at most 64 headers");
    message.getHeadersList().forEach(header -> Checks.requireWellFormed(header.getName()));
  }

  private void share(TimerChange timer) {
    recorded().addTimers(timer.toBuilder().setShared(true));
  }

  private Effects.Builder recorded() {
    if (effects == null) {
      effects = Effects.newBuilder();
    }
    return effects;
  }

  private int inDelivery(int index) {
    return first + Objects.checkIndex(index, size);
  }

  private StoredMessage stored(int index) {
    int at = inDelivery(index);
    seriatim.proto.v1.Task part = wire;
    for (int next = 0; at >= part.getMessagesCount(); next++) {
      at -= part.getMessagesCount();
      part = wire.getParts(next);
    }
    return storedOf(part, at);
  }

  static StoredMessage storedOf(seriatim.proto.v1.Task part, int at) {
    return new StoredMessage(
        part.getGroup(),
        part.getPartition(),
        part.getOffsets(at),
        part.getSequences(at),
        part.getToken().getRouteEpoch(),
        Instant.ofEpochMilli(part.getTimestampsMs(at)),
        Message.fromWire(part.getMessages(at)));
  }

  static LeaseToken tokenOf(seriatim.proto.v1.Task part) {
    FencingToken token = part.getToken();
    return new LeaseToken(
        token.getGeneration(), token.getRouteEpoch(), token.getEpoch(), token.getCounter());
  }

  private Message messageAt(int index) {
    return wire.getPartsCount() > 0
        ? stored(index).message()
        : Message.fromWire(wire.getMessages(first + index));
  }

  /** It looks at the setting, so that the mistake shows with the first task, and not under load. */
  private void requireSingleMessages() {
    if (settings.messagesPerTask() > 1) {
      throw new IllegalStateException("with messagesPerTask above 1, use messages() or values()");
    }
  }

  static <T> T decode(Message message, Deserializer<T> deserializer) {
    try {
      return message.decode(deserializer);
    } catch (SeriatimException error) {
      throw new RejectException(error.detail, error.getCause());
    }
  }
}
