package seriatim.client.serde;

import java.util.Arrays;

/** The names and the nesting of a JSON text, which are much cheaper to compare than to parse. */
final class Outline {
  private static final int END = -1;

  private final byte[] json;
  private int next;

  // The range of the last string.
  private int from;
  private int to;

  private Outline(byte[] json) {
    this.json = json;
  }

  /** If this holds, each member of one text is at the same path in the other. */
  static boolean isSame(byte[] one, byte[] other) {
    var left = new Outline(one);
    var right = new Outline(other);
    for (int mark = left.nextMark(); mark == right.nextMark(); mark = left.nextMark()) {
      if (mark == END) {
        return true;
      }
      if (mark == ':' && !Arrays.equals(one, left.from, left.to, other, right.from, right.to)) {
        return false;
      }
    }
    return false;
  }

  private int nextMark() {
    for (int at = next; at < json.length; at++) {
      byte mark = json[at];
      if (mark == '"') {
        from = ++at;
        while (at < json.length && json[at] != '"') {
          at += json[at] == '\\' ? 2 : 1;
        }
        to = at;
      } else if (mark == ':' || mark == '{' || mark == '}' || mark == '[' || mark == ']') {
        next = at + 1;
        return mark;
      }
    }
    return END;
  }
}
