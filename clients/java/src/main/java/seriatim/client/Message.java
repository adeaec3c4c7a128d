package seriatim.client;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.*;
import java.util.stream.Stream;
import seriatim.proto.v1.Header;

/** An immutable message. The key affects neither order nor partition. Header names may repeat. */
public record Message(ByteString key, ByteString value, List<Header> headers) {
  /** The timer that has sent a message. */
  public record FiredTimer(String name, Instant due) {}

  /** Copies the list of headers. */
  public Message { headers = List.copyOf(headers); }

  /** Makes a message whose value is this text in UTF-8. */
  public static Message of(String text) { return new Message(ByteString.EMPTY, utf8(text), List.of()); }

  /** Makes a message whose value is a copy of these bytes. */
  public static Message of(byte[] data) { return new Message(ByteString.EMPTY, ByteString.copyFrom(data), List.of()); }

  /** Gives a copy with one more header. Trace context goes into {@code traceparent}. */
  public Message withHeader(String name, String text) {
    var header = Header.newBuilder().setName(name).setValue(utf8(text)).build();
    return new Message(key, value, Stream.concat(headers.stream(), Stream.of(header)).toList());
  }

  /** Reads the value as UTF-8. */
  public String text() { return value.toStringUtf8(); }

  /** Reads the first header of this name as UTF-8. */
  public Optional<String> header(String name) {
    return headers.stream().filter(h -> h.getName().equals(name)).findFirst().map(h -> h.getValue().toStringUtf8());
  }

  /** Gives the timer that has sent this message, if one has. */
  public Optional<FiredTimer> timer() {
    var last = new HashMap<String, String>(); // The broker's headers follow those of the user.
    headers.forEach(header -> last.put(header.getName(), header.getValue().toStringUtf8()));
    String due = last.getOrDefault("seriatim-timer-due", "");
    return Optional.ofNullable(last.get("seriatim-timer")).filter(name -> due.matches("\\d{1,15}"))
        .map(name -> new FiredTimer(name, Instant.ofEpochMilli(Long.parseLong(due))));
  }

  private static ByteString utf8(String text) {
    var bytes = ByteString.copyFromUtf8(text); // It turns a lone surrogate into "?".
    SeriatimException.require(bytes.toStringUtf8().equals(text), "INVALID_MESSAGE", "the text has a lone surrogate");
    return bytes;
  }
}
