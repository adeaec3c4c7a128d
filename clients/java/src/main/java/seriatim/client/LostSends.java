package seriatim.client;

/** Counts failed sends, for a flush or a close to report. */
final class LostSends {
  private long count;

  private SeriatimException first;

  /** A refused condition is no loss if the caller has promised to look at the future. */
  synchronized void add(PendingSend send) {
    boolean isAnswer =
        send.error.is(ErrorCode.SEQUENCE_CONFLICT) || send.error.is(ErrorCode.ID_REUSED);
    if (!isAnswer || send.caller.kind() == Caller.Kind.WAITING) {
      add(1, send.error);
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
