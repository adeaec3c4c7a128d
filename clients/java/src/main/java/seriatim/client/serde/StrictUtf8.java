package seriatim.client.serde;

import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;

/** Jackson turns some invalid UTF-8, such as an overlong form, into other characters. */
final class StrictUtf8 {
  private StrictUtf8() {}

  /** Gives the first invalid sequence a byte that Jackson refuses, so that it names the field. */
  static byte[] marked(byte[] json) {
    if (UnsafeByteOperations.unsafeWrap(json).isValidUtf8() || isWide(json)) {
      return json;
    }
    ByteBuffer copy = ByteBuffer.wrap(json.clone());
    StandardCharsets.UTF_8.newDecoder().decode(copy, CharBuffer.allocate(json.length), true);
    return copy.put((byte) 0xff).array();
  }

  /** Jackson also reads UTF-16 and UTF-32, which it recognizes by a zero in the first bytes. */
  private static boolean isWide(byte[] json) {
    return IntStream.range(0, Math.min(4, json.length)).anyMatch(at -> json[at] == 0);
  }
}
