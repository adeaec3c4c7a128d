package seriatim.client;

import java.util.Optional;
import java.util.function.Predicate;

/** Searches chains of exceptions. */
final class Causes {
  /** A chain can contain a cycle. */
  private static final int DEPTH_MAX = 100;

  private Causes() {}

  /** Returns the outermost exception that matches, beginning with the given one. */
  static Optional<Throwable> find(Throwable outer, Predicate<Throwable> matches) {
    Throwable cause = outer;
    for (int depth = 0; cause != null && depth < DEPTH_MAX; depth++) {
      if (matches.test(cause)) {
        return Optional.of(cause);
      }
      cause = cause.getCause();
    }
    return Optional.empty();
  }
}
