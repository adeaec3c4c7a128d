package seriatim.client.internal;

import java.lang.System.Logger.Level;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes the client's log. Names and errors are users' text, so it escapes control characters. */
public final class LogLines {
  private static final System.Logger LOGGER = System.getLogger("seriatim.client");

  /** These can steer a terminal, begin a line, or reverse the text. */
  private static final Pattern CONTROL =
      Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}\\x{202a}-\\x{202e}\\x{2066}-\\x{2069}]");

  private LogLines() {}

  /** Writes one line. */
  public static void write(Level level, String text) {
    LOGGER.log(level, escape(text));
  }

  /** Writes one line with a stack trace. The logger gets the exception itself if that is safe. */
  public static void write(Level level, String text, Throwable thrown) {
    var copies = new IdentityHashMap<Throwable, Throwable>();
    Throwable copy = escapedCopy(thrown, copies);
    boolean isSafe = copies.keySet().stream().noneMatch(LogLines::needsEscapes);
    LOGGER.log(level, escape(text), isSafe ? thrown : copy);
  }

  private static boolean needsEscapes(Throwable thrown) {
    return CONTROL.matcher(thrown + " " + thrown.getMessage()).find();
  }

  private static String escape(String text) {
    return CONTROL
        .matcher(text)
        .replaceAll(
            found -> Matcher.quoteReplacement("\\u%04x".formatted((int) found.group().charAt(0))));
  }

  /** Causes can form a cycle, so each exception gets one copy. */
  private static Throwable escapedCopy(Throwable thrown, Map<Throwable, Throwable> copies) {
    if (copies.containsKey(thrown)) {
      return copies.get(thrown);
    }
    var copy = new Throwable(escape(thrown.toString()));
    copy.setStackTrace(thrown.getStackTrace());
    copies.put(thrown, copy);
    if (thrown.getCause() != null && thrown.getCause() != thrown) {
      copy.initCause(escapedCopy(thrown.getCause(), copies));
    }
    for (Throwable suppressed : thrown.getSuppressed()) {
      copy.addSuppressed(escapedCopy(suppressed, copies));
    }
    return copy;
  }
}
