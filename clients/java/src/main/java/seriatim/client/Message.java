package seriatim.client;

import com.google.protobuf.ByteString;
import java.util.*;
import java.util.stream.Stream;
import seriatim.proto.v1.Header;

/** An immutable message. The key affects neither order nor partition. Header names may repeat. */
public record Message(ByteString key, ByteString value, List<Header> headers) {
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

  private static ByteString utf8(String text) {
    var bytes = ByteString.copyFromUtf8(text); // It turns a lone surrogate into "?".
    SeriatimException.require(bytes.toStringUtf8().equals(text), "INVALID_MESSAGE", "the text has a lone surrogate");
    return bytes;
  }
}
