package seriatim.client;

/** Knows whether the current thread runs the handler of a step, to refuse a call from there. */
final class RunningStep {
  private static final ThreadLocal<Boolean> IS_IN_STEP = ThreadLocal.withInitial(() -> false);

  private RunningStep() {}

  static void handle(Worker.Handler handler, Task step) throws Exception {
    IS_IN_STEP.set(true);
    try {
      handler.handle(step);
    } finally {
      // A removal would make each step allocate a new entry.
      IS_IN_STEP.set(false);
    }
  }

  static void refuseCall() {
    Checks.requireArgument(
        !IS_IN_STEP.get(),
        "a step can't make a call, because each of its attempts would call again;"
            + " use task.emit to send the message with the step");
  }
}
