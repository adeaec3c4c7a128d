package seriatim.client.internal;

import com.google.protobuf.ByteString;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tells JSON from the other formats of states. It can't use Jackson, which is optional. */
public final class JsonSyntax {
  private static final Pattern TOKEN =
      Pattern.compile(
          "[ \\t\\r\\n]++|([\\[\\]{}:,])|(\"(?:[^\"\\\\]++|\\\\.)*+\")"
              + "|(true|false|null|-?\\d++(?:\\.\\d++)?(?:[eE][+-]?\\d++)?)");

  /** In an outline, s is a string, and v is any other value. */
  private static final Pattern CONTAINER =
      Pattern.compile("\\{(?:s:[sv](?:,s:[sv])*+)?}|\\[(?:[sv](?:,[sv])*+)?]");

  private JsonSyntax() {}

  /** Looks only at the first byte that is no white space. */
  static boolean beginsWithBracket(ByteString bytes) {
    for (int at = 0; at < bytes.size(); at++) {
      byte mark = bytes.byteAt(at);
      if (" \t\r\n".indexOf(mark) < 0) {
        return mark == '{' || mark == '[';
      }
    }
    return false;
  }

  /** Tells whether the bytes are one JSON object or array. */
  public static boolean isContainer(ByteString bytes) {
    if (!beginsWithBracket(bytes) || !bytes.isValidUtf8()) {
      return false;
    }
    String text = bytes.toStringUtf8();
    Matcher token = TOKEN.matcher(text);
    var outline = new StringBuilder();
    for (int at = 0; at < text.length(); at = token.end()) {
      if (!token.region(at, text.length()).lookingAt()) {
        return false;
      }
      char first = text.charAt(at);
      if (token.start(1) >= 0) {
        outline.append(first);
      } else if (token.start(2) >= 0 || token.start(3) >= 0) {
        outline.append(first == '"' ? 's' : 'v');
      }
      if ((first == '}' || first == ']') && !closeContainer(outline, first == '}' ? "{" : "[")) {
        return false;
      }
    }
    return "v".contentEquals(outline);
  }

  /** Replaces the container at the end of the outline by a value, if it is well formed. */
  private static boolean closeContainer(StringBuilder outline, String opening) {
    int start = outline.lastIndexOf(opening);
    if (start < 0 || !CONTAINER.matcher(outline).region(start, outline.length()).matches()) {
      return false;
    }
    outline.replace(start, outline.length(), "v");
    return true;
  }
}
