package seriatim.client;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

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
    ByteString value = stored.message().value();
    return TimerHeaders.of(stored.message(), DUE_DIGITS_MAX)
        .map(timer -> hash("t", topic, group, sequence, timer.dueMs(), timer.name(), value))
        .orElseGet(() -> hash("g", topic, group, sequence, stored.routeEpoch(), stamp));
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
