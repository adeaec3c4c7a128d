package seriatim.client;

/** Counts the failures that {@code close} must report, and reports each of them once. */
final class LostSends {
  private long count;
  private boolean unknown;
  private SeriatimException first;

  /** A refused condition is the answer that the caller asked for, and no loss. */
  synchronized void add(SeriatimException error) {
    if (!error.is(ErrorCode.SEQUENCE_CONFLICT) && !error.is(ErrorCode.ID_REUSED)) {
      add(1, error.unknown, error);
    }
  }

  synchronized void moveTo(LostSends total) {
    if (count > 0) {
      total.add(count, unknown, first);
    }
    count = 0;
  }

  synchronized void throwIfAny() {
    long lost = count;
    count = 0;
    if (lost > 0) {
      throw new LostSendsException(lost, unknown, first);
    }
  }

  private synchronized void add(long more, boolean mayBeStored, SeriatimException error) {
    count += more;
    unknown |= mayBeStored;
    if (first == null) {
      first = error;
    }
  }
}
