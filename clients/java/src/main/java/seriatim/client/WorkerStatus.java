package seriatim.client;

import java.util.List;

/**
 * Whether a worker can get tasks, for example for a readiness check.
 *
 * @param state the summary
 * @param missingPartitions with {@link State#PARTIAL}, the partitions from which no task can come
 */
public record WorkerStatus(State state, List<Integer> missingPartitions) {
  static final WorkerStatus DISCONNECTED = new WorkerStatus(State.DISCONNECTED, List.of());

  /** The summary of a status. */
  public enum State {
    /** A node serves the worker, and knows of no missing partition. */
    CONNECTED,
    /** A node serves the worker, but can't reach some partitions. */
    PARTIAL,
    /** No node serves the worker. It is connecting, or has ended. */
    DISCONNECTED
  }

  /** Copies the list. */
  public WorkerStatus {
    missingPartitions = List.copyOf(missingPartitions);
  }
}
