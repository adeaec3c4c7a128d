package seriatim.client;

import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * A {@link MessageReader} that also gives the values of a {@link Topic}.
 *
 * @param <T> the type of the topic's values
 */
public final class TypedReader<T> implements Iterable<TypedReader.Entry<T>>, AutoCloseable {
  private final MessageReader reader;
  private final Topic<T> topic;

  private TypedReader(MessageReader reader, Topic<T> topic) {
    this.reader = reader;
    this.topic = topic;
  }

  /** See {@link MessageReader#poll}. */
  public Optional<Entry<T>> poll(Duration timeout) {
    return reader.poll(timeout).map(this::entry);
  }

  /** See {@link MessageReader#position}. */
  public Optional<String> position() {
    return reader.position();
  }

  /** See {@link MessageReader#hasEnded}. */
  public boolean hasEnded() {
    return reader.hasEnded();
  }

  /** See {@link MessageReader#iterator}. */
  @Override
  public Iterator<Entry<T>> iterator() {
    Iterator<StoredMessage> messages = reader.iterator();
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return messages.hasNext();
      }

      @Override
      public Entry<T> next() {
        return entry(messages.next());
      }
    };
  }

  /** See {@link MessageReader#stream}. */
  public Stream<Entry<T>> stream() {
    return reader.stream().map(this::entry);
  }

  /** Ends the read. */
  @Override
  public void close() {
    reader.close();
  }

  private Entry<T> entry(StoredMessage message) {
    return new Entry<>(message, topic);
  }

  /**
   * A stored message and its value.
   *
   * @param <T> the type of the value
   */
  public static final class Entry<T> {
    private final StoredMessage message;
    private final Topic<T> topic;

    private Entry(StoredMessage message, Topic<T> topic) {
      this.message = message;
      this.topic = topic;
    }

    /** Returns the message, with its position and headers. */
    public StoredMessage message() {
      return message;
    }

    /** See {@link StoredMessage#messageId}. */
    public String messageId() {
      return message.messageId(topic.name());
    }

    /** Decodes the value. Invalid bytes throw INVALID_MESSAGE, and the reader can go on. */
    public T value() {
      return message.decode(topic.serde());
    }
  }

  /**
   * The settings of a reader.
   *
   * @param <T> the type of the topic's values
   */
  public static final class Builder<T> {
    private final MessageReader.Builder settings;
    private final Topic<T> topic;

    Builder(MessageReader.Builder settings, Topic<T> topic) {
      this.settings = settings;
      this.topic = topic;
    }

    /** See {@link MessageReader.Builder#group}. */
    public Builder<T> group(String value) {
      settings.group(value);
      return this;
    }

    /** See {@link MessageReader.Builder#partition}. */
    public Builder<T> partition(int value) {
      settings.partition(value);
      return this;
    }

    /** See {@link MessageReader.Builder#from}. */
    public Builder<T> from(ReadFrom value) {
      settings.from(value);
      return this;
    }

    /** See {@link MessageReader.Builder#untilEnd}. */
    public Builder<T> untilEnd() {
      settings.untilEnd();
      return this;
    }

    /** See {@link MessageReader.Builder#onRemoved}. */
    public Builder<T> onRemoved(LongConsumer value) {
      settings.onRemoved(value);
      return this;
    }

    /** See {@link MessageReader.Builder#onReset}. */
    public Builder<T> onReset(Consumer<ReadReset> value) {
      settings.onReset(value);
      return this;
    }

    /** See {@link MessageReader.Builder#onPosition}. */
    public Builder<T> onPosition(Consumer<String> value) {
      settings.onPosition(value);
      return this;
    }

    /** See {@link MessageReader.Builder#open}. */
    public TypedReader<T> open() {
      return new TypedReader<>(settings.open(), topic);
    }
  }
}
