package seriatim.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Finds out when all sends before a flush are settled. The lock of the queues guards it. */
final class Flushes {
  /** The sends between two flushes. */
  static final class Cohort {
    private int unsettled;
    private Runnable onSettled;
  }

  /** The oldest comes first. New sends join the last one. */
  private final Deque<Cohort> cohorts = new ArrayDeque<>(List.of(new Cohort()));

  Cohort join() {
    Cohort newest = cohorts.getLast();
    newest.unsettled++;
    return newest;
  }

  void settled(Cohort cohort) {
    cohort.unsettled--;
    release();
  }

  void add(Runnable onSettled) {
    cohorts.getLast().onSettled = onSettled;
    cohorts.addLast(new Cohort());
    release();
  }

  boolean areAllSettled() {
    return cohorts.size() == 1 && cohorts.getFirst().unsettled == 0;
  }

  private void release() {
    while (cohorts.size() > 1 && cohorts.getFirst().unsettled == 0) {
      cohorts.removeFirst().onSettled.run();
    }
  }
}
