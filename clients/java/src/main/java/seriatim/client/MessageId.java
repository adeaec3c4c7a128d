package seriatim.client;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import seriatim.proto.v1.Header;

/** The id of a stored message. docs/reference/message-ids.md has the rule. */
final class MessageId {
  private static final int ID_BYTES = 16;
  private static final int DUE_DIGITS_MAX = 15;

  private MessageId() {}

  static String of(String topic, StoredMessage stored) {
    String group = stored.group();
    long stamp = stored.timestamp().toEpochMilli();
    if (group.isEmpty()) {
      return hash("p", topic, stored.partition(), stored.offset(), stamp);
    }
    long sequence = stored.sequence();
    String mark = markOf(stored);
    if (mark.isEmpty()) {
      return hash("g", topic, group, sequence, stored.routeEpoch(), stamp);
    }
    return hash("t", topic, group, sequence, mark);
  }

  /** Empty unless the stored message is a timer. */
  private static String markOf(StoredMessage stored) {
    String given = "";
    for (Header header : stored.message().headers()) {
      if (header.getName().equals("seriatim-id-mark")) {
        given = header.getValue().toStringUtf8();
      }
    }
    String place = stored.routeEpoch() + ":" + stored.sequence() + ":";
    if (given.startsWith(place) && given.substring(place.length()).matches("[0-9a-f]*")) {
      return given.substring(place.length());
    }
    ByteString value = stored.message().value();
    return TimerHeaders.of(stored.message(), DUE_DIGITS_MAX)
        .map(timer -> hash(stored.routeEpoch(), timer.dueMs(), timer.name(), value))
        .orElse("");
  }

  private static String hash(Object... parts) {
    MessageDigest digest = sha256();
    for (Object part : parts) {
      ByteString bytes =
          part instanceof ByteString raw ? raw : ByteString.copyFromUtf8(part.toString());
      digest.update((bytes.size() + ":").getBytes(StandardCharsets.US_ASCII));
      digest.update(bytes.toByteArray());
    }
    return HexFormat.of().formatHex(digest.digest(), 0, ID_BYTES);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException missing) {
      throw new IllegalStateException("every Java platform must have SHA-256", missing);
    }
  }
}
