package seriatim.client;

/**
 * A {@code flush} or a {@code close} reports that sends have failed. It is never retryable. The
 * code and the cause are those of the first one. The outcome is always unknown, because other sends
 * may be stored. Each future has its own outcome.
 */
public final class LostSendsException extends SeriatimException {
  private static final long serialVersionUID = 1L;

  private final long count;

  LostSendsException(long count, SeriatimException first) {
    super(first.code, count + " sends have failed; the first: " + first.detail, true, first);
    this.count = count;
    retryable = false;
    sendKey = first.sendKey;
    firstPlace = first.firstPlace;
  }

  /** Returns the number of sends that have failed. */
  public long count() {
    return count;
  }
}
