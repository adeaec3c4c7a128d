package seriatim.client.internal;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;

/** The last JSON that a JSON serde has read or written inside a serde of the application. */
public final class WrappedJson {
  private static final ThreadLocal<WrappedJson> WATCHING = new ThreadLocal<>();

  /** Null if no JSON serde was called. */
  private StateSerde serde;

  private ByteString json;

  /** A JSON serde calls this for each value. */
  public static void note(StateSerde serde, byte[] json) {
    WrappedJson watching = WATCHING.get();
    if (watching != null) {
      watching.serde = serde;
      watching.json = ByteString.copyFrom(json);
    }
  }

  /** Runs a call of the application's serde. */
  public <T> T watch(Supplier<T> call) {
    WATCHING.set(this);
    try {
      return call.get();
    } finally {
      WATCHING.set(null);
    }
  }

  /** Returns the paths of the unknown fields that {@code next} lacks. It never throws. */
  public List<String> fieldsDroppedBy(WrappedJson next) {
    if (serde == null || next.serde == null || !serde.type().equals(next.serde.type())) {
      return List.of();
    }
    try {
      return serde.droppedFields(json, next.json);
    } catch (IOException | RuntimeException error) {
      return List.of();
    }
  }
}
