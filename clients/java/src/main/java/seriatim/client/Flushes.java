package seriatim.client;

import java.util.ArrayList;
import java.util.List;

/**
 * Finds out when the sends before a flush are settled, and who must hear of a failure. The lock of
 * the queues guards it.
 */
final class Flushes {
  /** What the next flush or the close reports. */
  final LostSends unreported = new LostSends();

  /** The independent sends that the close reports. No other thread's flush hears of them. */
  final LostSends independent = new LostSends();

  /** A thread's flush reports these, even if another thread's flush has reported them. */
  private final ThreadLocal<LostSends> lossesOfThread = ThreadLocal.withInitial(LostSends::new);

  private final List<Flush> running = new ArrayList<>();
  private final Completions completions;
  private long lastNumber;
  private int unsettled;

  Flushes(Completions completions) {
    this.completions = completions;
  }

  /** Call it on the thread of the send. */
  void admit(PendingSend send) {
    send.number = ++lastNumber;
    unsettled++;
    if (send.caller.kind() == Caller.Kind.WAITING) {
      send.lossesOfThread = lossesOfThread.get();
    }
  }

  void settled(PendingSend send, boolean concernsClose) {
    unsettled--;
    boolean isFlushed = false;
    for (Flush flush : running) {
      if (send.number > flush.lastNumber) {
        continue;
      }
      if (send.error != null && !send.isIndependent) {
        isFlushed = true;
        flush.lost.add(send);
      }
      flush.unsettled--;
      releaseIfSettled(flush);
    }
    if (send.error == null) {
      return;
    }
    boolean mayBeUnseen = send.lossesOfThread != null;
    if (mayBeUnseen) {
      send.lossesOfThread.add(send);
    }
    if (concernsClose || mayBeUnseen && !isFlushed) {
      LostSends losses = send.isIndependent ? independent : unreported;
      losses.add(send);
    }
  }

  Flush begin() {
    var flush = new Flush(lastNumber, unsettled);
    unreported.moveTo(flush.lost);
    running.add(flush);
    releaseIfSettled(flush);
    return flush;
  }

  /** Throws the losses. Call it on the thread of the flush. */
  void end(Flush flush) {
    running.remove(flush);
    LostSends own = lossesOfThread.get();
    try {
      flush.lost.throwIfAny();
      own.throwIfAny();
    } finally {
      own.clear();
    }
  }

  /** Leaves the losses to a later flush or the close. */
  void giveUp(Flush flush) {
    running.remove(flush);
    flush.lost.moveTo(unreported);
  }

  boolean areAllSettled() {
    return unsettled == 0;
  }

  private void releaseIfSettled(Flush flush) {
    if (flush.unsettled == 0) {
      completions.add(flush.done::countDown);
    }
  }
}
