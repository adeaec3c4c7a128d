package seriatim.client;

/** Knows whether the current thread runs the handler of a step, to warn of a call from there. */
final class RunningStep {
  private static final ThreadLocal<WorkerSettings> WORKER = new ThreadLocal<>();

  private RunningStep() {}

  static void handle(WorkerSettings worker, Task step) throws Exception {
    WORKER.set(worker);
    try {
      worker.handler().handle(step);
    } finally {
      // A removal would make each step allocate a new entry.
      WORKER.set(null);
    }
  }

  /** Warns once for each worker. */
  static void warnOfCall() {
    WorkerSettings worker = WORKER.get();
    if (worker != null) {
      worker.warnOnce(
          "a call from inside a step is not part of the step: each retry of the step calls"
              + " again, and groups that call each other wait until they time out; use task.emit"
              + " to send the message with the step");
    }
  }
}
