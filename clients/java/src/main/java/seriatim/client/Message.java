package seriatim.client;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import seriatim.client.internal.Values;
import seriatim.client.serde.Deserializer;
import seriatim.client.serde.Serializer;
import seriatim.proto.v1.Header;

/**
 * An immutable message.
 *
 * @param key any bytes; the key affects neither order nor partition
 * @param value any bytes
 * @param headers at most 64 headers, whose names may repeat
 */
public record Message(ByteString key, ByteString value, List<Header> headers) {
  /** Refuses null, and copies the list of headers. */
  public Message {
    Objects.requireNonNull(key, "key");
    Objects.requireNonNull(value, "value");
    headers = List.copyOf(headers);
  }

  /** Creates a message whose value is this text in UTF-8. */
  public static Message of(String text) {
    return new Message(ByteString.EMPTY, Checks.utf8(text), List.of());
  }

  /** Creates a message whose value is a copy of these bytes. */
  public static Message of(byte[] data) {
    return new Message(ByteString.EMPTY, ByteString.copyFrom(data), List.of());
  }

  /** Creates a message with a serialized value. */
  public static <T> Message of(Serializer<? super T> serializer, T value) {
    return new Message(ByteString.EMPTY, Values.encode(serializer, value), List.of());
  }

  /** Returns a copy whose key is this text in UTF-8. */
  public Message withKey(String text) {
    return new Message(Checks.utf8(text), value, headers);
  }

  /** Returns a copy with this key. */
  public Message withKey(byte[] data) {
    return new Message(ByteString.copyFrom(data), value, headers);
  }

  /** Returns a copy with one more header, whose value is this text in UTF-8. */
  public Message withHeader(String name, String text) {
    return with(Header.newBuilder().setName(name).setValue(Checks.utf8(text)).build());
  }

  /** Returns a copy with one more header. */
  public Message withHeaderBytes(String name, byte[] data) {
    return with(Header.newBuilder().setName(name).setValue(ByteString.copyFrom(data)).build());
  }

  /** Reads the value as UTF-8. */
  public String text() {
    return value.toStringUtf8();
  }

  /** Returns a copy of the value. */
  public byte[] bytes() {
    return value.toByteArray();
  }

  /**
   * Deserializes the value. A handler should prefer {@link Task#value}.
   *
   * @throws SeriatimException with {@link ErrorCode#INVALID_MESSAGE} if the bytes are invalid
   */
  public <T> T decode(Deserializer<T> deserializer) {
    return Values.decode(deserializer, bytes());
  }

  /** Returns the names of the headers, in their order. */
  public List<String> headerNames() {
    return headers.stream().map(Header::getName).toList();
  }

  /** Reads the first header of this name as UTF-8. */
  public Optional<String> header(String name) {
    return firstHeader(name).map(ByteString::toStringUtf8);
  }

  /** Returns a copy of the first header of this name. */
  public Optional<byte[]> headerBytes(String name) {
    return firstHeader(name).map(ByteString::toByteArray);
  }

  static Message fromWire(seriatim.proto.v1.Message wire) {
    return new Message(
        wire.getKey(),
        wire.getValue(),
        wire.getHeadersCount() == 0 ? List.of() : wire.getHeadersList());
  }

  seriatim.proto.v1.Message toWire(String group) {
    var wire =
        seriatim.proto.v1.Message.newBuilder().setMessageGroup(group).setKey(key).setValue(value);
    if (!headers.isEmpty()) {
      wire.addAllHeaders(headers);
    }
    return wire.build();
  }

  private Optional<ByteString> firstHeader(String name) {
    Objects.requireNonNull(name, "name");
    return headers.stream()
        .filter(header -> header.getName().equals(name))
        .findFirst()
        .map(Header::getValue);
  }

  private Message with(Header header) {
    var all = new ArrayList<>(headers);
    all.add(header);
    return new Message(key, value, all);
  }
}
