package seriatim.client.internal;

import com.google.protobuf.ByteString;
import java.util.function.Function;
import seriatim.client.ErrorCode;
import seriatim.client.SeriatimException;
import seriatim.client.serde.Deserializer;
import seriatim.client.serde.Serializer;
import seriatim.proto.v1.MergedState;
import seriatim.proto.v1.StateMerge;

/** The type of a state. It plays the client's part in the call MergeStates. */
public record StateCodec(Serializer<?> serializer, Deserializer<?> deserializer) {
  private static final int STATE_BYTES_MAX = 64 << 10;
  private static final int READ_BYTES_MAX = 256 << 10;

  /** Returns null unless the object can both write and read. */
  public static StateCodec of(Object serde) {
    return serde instanceof Serializer<?> writer && serde instanceof Deserializer<?> reader
        ? new StateCodec(writer, reader)
        : null;
  }

  /** A cheap check. Only such a state can have unknown fields. */
  public static boolean mayBeJson(ByteString state) {
    return JsonSyntax.beginsWithBracket(state);
  }

  /** Returns the value of the bytes, or null if they are invalid. */
  public Object read(ByteString bytes) {
    try {
      return Values.decode(deserializer, bytes.toByteArray());
    } catch (SeriatimException invalid) {
      return null;
    }
  }

  /** Serializes a value that this type has read. It throws INVALID_MESSAGE. */
  @SuppressWarnings("unchecked") // A wrong type fails as any other error of the serializer does.
  public ByteString rewrite(Object value) {
    return Values.encode(
        serializer instanceof StateSerde own ? own::rewrite : (Serializer<Object>) serializer,
        value);
  }

  /**
   * Returns the bytes to store: the new state, with the stored fields that the type does not read.
   *
   * @param read the stored state as the type writes it
   * @param node makes the call
   * @throws SeriatimException with INVALID_MESSAGE if a field would be lost
   */
  public ByteString merge(
      ByteString stored,
      ByteString read,
      ByteString state,
      Function<StateMerge, MergedState> node) {
    // The node refuses to store an oversized state, with a better text.
    if (read.equals(stored)
        || state.size() > STATE_BYTES_MAX
        || !(isJson(state) && isJson(read) && isJson(stored))) {
      return state;
    }
    if (read.size() > READ_BYTES_MAX) {
      throw new SeriatimException(
          ErrorCode.INVALID_MESSAGE,
          "the state's type writes the stored state with more than 256 KiB; use replaceState");
    }
    var merge = StateMerge.newBuilder().setStored(stored).setRead(read).setState(state);
    while (true) {
      MergedState result = node.apply(merge.build());
      if (!result.getProblem().isEmpty()) {
        throw new SeriatimException(ErrorCode.INVALID_MESSAGE, result.getProblem());
      }
      // The step's own bytes are also a trial, which a type fails if it never reads alike.
      boolean isOwn = result.getLast() && result.getState().equals(state);
      boolean verdict = isOwn || readsAlike(result.getState(), state);
      if (verdict && result.getLast()) {
        return result.getState();
      }
      merge.addVerdicts(verdict);
    }
  }

  private boolean isJson(ByteString bytes) {
    return serializer instanceof StateSerde own && own.isJson()
        ? mayBeJson(bytes)
        : JsonSyntax.isContainer(bytes);
  }

  private boolean readsAlike(ByteString trial, ByteString state) {
    try {
      ByteString found = reread(trial);
      return found != null && (found.equals(state) || found.equals(reread(state)));
    } catch (UnreadableTypeException hasOldAndNewName) {
      return false;
    }
  }

  /** Returns null if the bytes are invalid. */
  private ByteString reread(ByteString bytes) {
    Object value = read(bytes);
    return value == null ? null : rewrite(value);
  }
}
