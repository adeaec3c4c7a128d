package seriatim.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The sends of one group: a queue behind at most one run. The lock of the queues guards it. */
final class GroupQueue {
  final GroupKey key;
  final Deque<PendingSend> waiting = new ArrayDeque<>(1);
  Run run;

  /** Null until the group's first run, and after a node has forgotten the identity. */
  Identity identity;

  long nextSequence = 1;

  GroupQueue(GroupKey key) {
    this.key = key;
  }

  /** Returns the sends of the run whose callers still wait. */
  List<PendingSend> unansweredInRun() {
    if (run != null && run.parts != null) {
      return run.sends.stream().filter(send -> send.error == null).toList();
    }
    return run == null || run.abandoned ? List.of() : run.sends;
  }

  /** Returns the waiting sends that must not pass a failure, in order. */
  Stream<PendingSend> waitingInOrder() {
    return waiting.stream().filter(send -> !send.isIndependent);
  }

  /** Takes these sends out of the queue, and returns them in order. */
  List<PendingSend> removeWaiting(Predicate<PendingSend> which) {
    var removed = new ArrayList<PendingSend>();
    waiting.removeIf(send -> which.test(send) && removed.add(send));
    return removed;
  }

  /** Takes the ordered sends from this one on out of the queue, and returns them in order. */
  List<PendingSend> removeOrderedFrom(PendingSend first) {
    return removeWaiting(send -> !send.isIndependent && send.number >= first.number);
  }

  /** Returns the sends whose callers still wait, in order. */
  Stream<PendingSend> unanswered() {
    return Stream.concat(unansweredInRun().stream(), waiting.stream());
  }
}
