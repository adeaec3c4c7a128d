package seriatim.client;

import java.time.Duration;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import seriatim.proto.v1.FetchFrom;
import seriatim.proto.v1.FetchRequest;

/**
 * Reads stored messages. It needs no subscription, and acknowledges nothing. After a failure of a
 * node, it continues without a gap or a repeat. If it can't, it throws: see {@link Builder#onReset}
 * and {@link Builder#onRemoved}.
 *
 * <pre>{@code
 * try (var reader = client.reader("orders").group("order-17").untilEnd().open()) {
 *   for (StoredMessage message : reader) {
 *     System.out.println(message.text());
 *   }
 * }
 * }</pre>
 *
 * <p>One thread at a time may read, and each message comes once, whichever method takes it. Any
 * thread may call {@link #close}, which ends a waiting loop quietly.
 */
public final class MessageReader implements Iterable<StoredMessage>, AutoCloseable {
  private final ReadStreams streams;

  private MessageReader(ReadStreams streams) {
    this.streams = streams;
  }

  /** Waits for the next message. The result is empty after the timeout, and at the end. */
  public Optional<StoredMessage> poll(Duration timeout) {
    return streams.awaitMessage(TimeUnit.NANOSECONDS.convert(timeout))
        ? Optional.of(streams.next())
        : Optional.empty();
  }

  /**
   * Returns the position after the last message that you have taken, or a later one that {@link
   * Builder#onPosition} has reported. It is empty before both. Keep it for {@link
   * ReadFrom#position}. If you read a whole topic, it covers only one partition.
   */
  public Optional<String> position() {
    return streams.position();
  }

  /** Tells whether the reader is closed, or has given all messages up to its end. */
  public boolean hasEnded() {
    return streams.hasEnded();
  }

  /** Returns an iterator over the remaining messages. Its {@code hasNext} waits. */
  @Override
  public Iterator<StoredMessage> iterator() {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return streams.awaitMessage(Long.MAX_VALUE);
      }

      @Override
      public StoredMessage next() {
        if (!streams.holdsMessage() && !hasNext()) {
          throw new NoSuchElementException("the reader has ended");
        }
        return streams.next();
      }
    };
  }

  /** Returns the remaining messages. Closing the stream closes the reader. */
  public Stream<StoredMessage> stream() {
    var messages =
        Spliterators.spliteratorUnknownSize(iterator(), Spliterator.ORDERED | Spliterator.NONNULL);
    return StreamSupport.stream(messages, false).onClose(this::close);
  }

  /** Ends the read. */
  @Override
  public void close() {
    streams.close();
  }

  /** The settings of a reader. */
  public static final class Builder {
    private final SeriatimClient client;
    private final FetchRequest.Builder scope = FetchRequest.newBuilder();
    private boolean hasPartition;
    private ReadFrom from = ReadFrom.earliest();
    private Consumer<String> onPosition = position -> {};

    // Null for none.
    private LongConsumer onRemoved;
    private Consumer<ReadReset> onReset;

    Builder(SeriatimClient client, String topic) {
      this.client = client;
      scope.setTopic(Checks.name("topic", topic)).setNotices(true);
    }

    /**
     * Reads one group in order, also over moves between partitions. The group need not exist yet.
     * Without this call, the reader gives all groups of the topic, each in its order.
     */
    public Builder group(String group) {
      scope.setGroup(Checks.name("group", group));
      return this;
    }

    /** Reads only this partition. */
    public Builder partition(int partition) {
      Checks.requireArgument(partition >= 0, "the partition %d is negative", partition);
      scope.setPartition(partition);
      hasPartition = true;
      return this;
    }

    /** Sets where the reader begins. The default is {@link ReadFrom#earliest}. */
    public Builder from(ReadFrom start) {
      from = Objects.requireNonNull(start);
      return this;
    }

    /** Ends after the messages that are stored now. By default, a reader waits for new ones. */
    public Builder untilEnd() {
      scope.setUntilEnd(true);
      return this;
    }

    /**
     * Reports how many messages of the group are left out, because they are no longer stored.
     * Without this listener, the read then fails with {@link ErrorCode#OFFSET_OUT_OF_RANGE}, unless
     * it begins with the oldest message, the last ones or a time, and has given none yet. It needs
     * a group, and no partition.
     */
    public Builder onRemoved(LongConsumer listener) {
      onRemoved = Objects.requireNonNull(listener);
      return this;
    }

    /**
     * Reports that the reader's position no longer continues the stored history: after a deletion,
     * an end of the group, or a restore. The listener runs on the reading thread, in order with the
     * messages. If it throws, the read ends with that exception. Without this listener, the read
     * fails with {@link ErrorCode#READ_RESET}.
     */
    public Builder onReset(Consumer<ReadReset> listener) {
      onReset = Objects.requireNonNull(listener);
      return this;
    }

    /**
     * Reports each {@link MessageReader#position} that comes without a message: at the start of
     * each connection, after a reset, and after removed messages.
     */
    public Builder onPosition(Consumer<String> listener) {
      onPosition = Objects.requireNonNull(listener);
      return this;
    }

    /** Opens the reader. It misses no message that is sent after this method has returned. */
    public MessageReader open() {
      boolean followsGroup = !scope.getGroup().isEmpty() && !hasPartition;
      Checks.requireArgument(
          followsGroup || !from.needsGroup(),
          "\"after\" and \"last\" need a group, and no partition");
      Checks.requireArgument(
          hasPartition || !from.is(FetchFrom.FETCH_FROM_OFFSET), "an offset needs a partition");
      Checks.requireArgument(
          from.fitsPartition(scope.getPartition()), "the position is of another partition");
      Checks.requireArgument(
          followsGroup || onRemoved == null, "onRemoved needs a group, and no partition");
      scope.setFollowGroup(followsGroup).setWholeTopic(!followsGroup && !hasPartition);
      var listeners = new ReadListeners(onReset, onRemoved, onPosition);
      var streams = new ReadStreams(client, scope.build(), listeners);
      streams.open(from);
      return new MessageReader(streams);
    }
  }
}
