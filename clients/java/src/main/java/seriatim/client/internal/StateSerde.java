package seriatim.client.internal;

import java.io.IOException;

/** A serde with which a step can skip some checks. */
public interface StateSerde {
  /** Tells whether its bytes are always JSON. */
  boolean isJson();

  /** Serializes a value that it has just deserialized, and does not read the bytes back. */
  byte[] rewrite(Object value) throws IOException;
}
