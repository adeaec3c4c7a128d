package seriatim.client;

/** Counts failed sends, for a flush or a close to report. */
final class LostSends {
  private long count;

  private SeriatimException first;

  /** A refused condition is the answer that the caller asked for, and no loss. */
  synchronized void add(SeriatimException error) {
    if (!error.is(ErrorCode.SEQUENCE_CONFLICT) && !error.is(ErrorCode.ID_REUSED)) {
      add(1, error);
    }
  }

  synchronized void moveTo(LostSends total) {
    if (count > 0) {
      total.add(count, first);
    }
    clear();
  }

  synchronized void throwIfAny() {
    if (count > 0) {
      var error = new LostSendsException(count, first);
      clear();
      throw error;
    }
  }

  synchronized void clear() {
    count = 0;

    first = null;
  }

  private synchronized void add(long more, SeriatimException error) {
    count += more;

    if (first == null) {
      first = error;
    }
  }
}
