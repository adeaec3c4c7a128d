package seriatim.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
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
    return run == null || run.abandoned ? List.of() : run.sends;
  }

  /** Returns the sends whose callers still wait, in order. */
  Stream<PendingSend> unanswered() {
    return Stream.concat(unansweredInRun().stream(), waiting.stream());
  }
}
