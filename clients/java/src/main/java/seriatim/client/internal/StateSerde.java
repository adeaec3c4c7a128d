package seriatim.client.internal;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.List;
import java.util.function.Consumer;

/** A serde that can tell which fields of a stored state its type does not declare. */
public interface StateSerde {
  /** Returns the type of the values. */
  Type type();

  /**
   * Returns the bytes to store: those written, with the unknown fields that this serde keeps.
   *
   * @param stored the state that this serde reads
   * @param written the next state, as {@code writer} has serialized it
   * @param warn gets a text for each field that is lost
   */
  ByteString carryOver(
      ByteString stored, ByteString written, StateSerde writer, Consumer<String> warn);

  /** Returns the paths of the unknown fields that are lost if exactly {@code written} is stored. */
  List<String> droppedFields(ByteString stored, ByteString written) throws IOException;
}
