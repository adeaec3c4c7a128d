package seriatim.client.internal;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Logs each warning once. It is thread-safe. */
public final class Warnings {
  /** Further texts are left out. */
  private static final int TEXTS_MAX = 256;

  private final Set<String> logged = ConcurrentHashMap.newKeySet();

  /** Never throws. */
  public void warnOnce(String text) {
    if (logged.size() >= TEXTS_MAX || !logged.add(text)) {
      return;
    }
    try {
      LogLines.write(System.Logger.Level.WARNING, text);
    } catch (RuntimeException ignored) {
      // A broken logger must not fail valid work.
    }
  }
}
