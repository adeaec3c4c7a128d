package seriatim.client;

import com.google.protobuf.ByteString;
import java.util.Optional;
import seriatim.proto.v1.Header;

/** The two headers that mark a timer's message. */
record TimerHeaders(ByteString name, long dueMs) {
  static Optional<TimerHeaders> of(Message message, int dueDigitsMax) {
    ByteString name = null;
    String due = "";
    // The broker appends its two headers, so the last ones count.
    for (Header header : message.headers()) {
      if (header.getName().equals("seriatim-timer")) {
        name = header.getValue();
      } else if (header.getName().equals("seriatim-timer-due")) {
        due = header.getValue().toStringUtf8();
      }
    }
    if (name == null || due.length() > dueDigitsMax || !due.matches("\\d+")) {
      return Optional.empty();
    }
    return Optional.of(new TimerHeaders(name, Long.parseLong(due)));
  }
}
