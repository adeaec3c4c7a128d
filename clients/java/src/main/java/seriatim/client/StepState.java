package seriatim.client;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import seriatim.client.internal.JsonSyntax;
import seriatim.client.internal.StateCodec;
import seriatim.client.internal.Values;
import seriatim.client.serde.Deserializer;
import seriatim.client.serde.Serializer;
import seriatim.proto.v1.MergedState;
import seriatim.proto.v1.StateMerge;

/**
 * The state of a group during one step. The serde that sets it decides which stored fields are
 * unknown. If that serde can't read the stored state, the serde that has read it decides.
 */
final class StepState {
  private enum Phase {
    /** The bytes are the stored ones. */
    STORED,
    /** The bytes still lack the unknown fields. */
    SET,
    /** The bytes are set, and have the unknown fields. */
    MERGED,
    /** The step has given up the stored state. */
    REPLACED
  }

  /** The base as a type has read it, serialized before the handler could change the value. */
  private record Reading(StateCodec codec, ByteString bytes) {}

  private final Function<StateMerge, MergedState> node;
  private final List<Reading> readings = new ArrayList<>(1);
  private Phase phase = Phase.STORED;
  private ByteString bytes;

  /** The last bytes that had the unknown fields. */
  private ByteString base;

  /** Null until the step reads the state. */
  private Deserializer<?> reader;

  /** Null until the step sets the state. */
  private Serializer<?> writer;

  StepState(ByteString stored, Function<StateMerge, MergedState> node) {
    this.bytes = stored;
    this.base = stored;
    this.node = node;
  }

  boolean isChanged() {
    return phase != Phase.STORED;
  }

  ByteString bytes() {
    return bytes;
  }

  <S> Optional<S> read(Deserializer<S> deserializer) {
    // Another type may know the fields that the writer does not.
    if (phase == Phase.SET && !deserializer.equals(writer)) {
      mergeSet();
    }
    if (bytes.isEmpty()) {
      return Optional.empty();
    }
    S value;
    try {
      value = Values.decode(deserializer, bytes.toByteArray());
    } catch (SeriatimException error) {
      throw isChanged() ? error : new UnreadableStateException(error);
    }
    reader = deserializer;
    if ((phase == Phase.STORED || phase == Phase.MERGED) && StateCodec.mayBeJson(base)) {
      remember(StateCodec.of(deserializer), value);
    }
    return Optional.of(value);
  }

  void set(Serializer<?> serializer, ByteString state) {
    writer = serializer;
    bytes = state;
    if (phase != Phase.REPLACED) {
      phase = Phase.SET;
    }
  }

  void replace(ByteString state) {
    bytes = state;
    phase = Phase.REPLACED;
  }

  /** Makes the bytes ready to be stored. Call it when the handler has returned. */
  void finish(boolean isStep) {
    if (phase == Phase.SET) {
      mergeSet();
    } else if (phase == Phase.STORED && isStep) {
      readings.stream().filter(this::hasGeneratedValue).findFirst().ifPresent(this::storeAsRead);
    }
  }

  private void remember(StateCodec codec, Object value) {
    if (codec == null || readingOf(codec) != null) {
      return;
    }
    try {
      readings.add(new Reading(codec, codec.rewrite(value)));
    } catch (SeriatimException ignored) {
      // Only a step that sets the state needs the reading. It meets this error again.
    }
  }

  /** Returns null for none. */
  private Reading readingOf(StateCodec codec) {
    for (Reading reading : readings) {
      if (reading.codec.equals(codec)) {
        return reading;
      }
    }
    return null;
  }

  private void mergeSet() {
    if (StateCodec.mayBeJson(base) && StateCodec.mayBeJson(bytes)) {
      StateCodec codec = StateCodec.of(writer);
      bytes = codec == null ? mergedByPair() : mergedBy(codec);
    }
    phase = Phase.MERGED;
    base = bytes;
    readings.clear();
  }

  private ByteString mergedBy(StateCodec codec) {
    Reading own = readingOf(codec);
    if (own != null) {
      return codec.merge(base, own.bytes, bytes, node);
    }
    Object value;
    try {
      value = Values.decode(codec.deserializer(), base.toByteArray());
    } catch (SeriatimException error) {
      if (!readings.isEmpty()) {
        return codec.merge(base, readings.get(readings.size() - 1).bytes, bytes, node);
      }
      if (JsonSyntax.isContainer(base) && JsonSyntax.isContainer(bytes)) {
        throw new UnreadableStateException(error, "; to overwrite it, use replaceState");
      }
      return bytes;
    }
    return codec.merge(base, codec.rewrite(value), bytes, node);
  }

  /** A serializer that can't read has a type only together with the step's deserializer. */
  private ByteString mergedByPair() {
    if (reader == null) {
      return bytes;
    }
    try {
      return mergedBy(new StateCodec(writer, reader));
    } catch (SeriatimException error) {
      if (error.getCause() instanceof ClassCastException) {
        return bytes;
      }
      throw error;
    }
  }

  /** A default such as a random id must be stored, or the next step would see another one. */
  private boolean hasGeneratedValue(Reading reading) {
    if (reading.bytes.equals(base)) {
      return false;
    }
    Object again = reading.codec.read(base);
    return again != null
        && !reading.codec.rewrite(again).equals(reading.bytes)
        && JsonSyntax.isContainer(reading.bytes);
  }

  private void storeAsRead(Reading reading) {
    bytes = reading.codec.merge(base, reading.bytes, reading.bytes, node);
    phase = Phase.MERGED;
  }
}
