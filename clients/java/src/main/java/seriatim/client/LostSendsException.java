package seriatim.client;

/**
 * Sends that were pending at {@code close} have failed. The code and the cause are those of the
 * first one. The outcome is unknown if any of them might be stored.
 */
public final class LostSendsException extends SeriatimException {
  private static final long serialVersionUID = 1L;

  private final long count;

  LostSendsException(long count, boolean unknown, SeriatimException first) {
    super(
        first.code,
        count + " pending sends have failed; the first: " + first.detail,
        unknown,
        first);
    this.count = count;
  }

  /** Returns the number of sends that have failed. */
  public long count() {
    return count;
  }
}
