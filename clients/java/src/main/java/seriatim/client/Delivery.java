package seriatim.client;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import seriatim.client.internal.LogLines;
import seriatim.proto.v1.Effects;
import seriatim.proto.v1.MergedState;
import seriatim.proto.v1.StateMerge;
import seriatim.proto.v1.TaskOutcome;
import seriatim.proto.v1.TaskProgress;
import seriatim.proto.v1.TaskResult;

/**
 * One task of the protocol. The node may put a group's next messages into it, beyond the worker's
 * messages per task. The handler then gets several {@link Task}s, one after the other. A
 * <i>batch</i> has the messages of any groups, for one call.
 */
final class Delivery {
  /** After this time the group goes back to the node, so that other groups get a turn. */
  private static final long AHEAD_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /** The node keeps no more. */
  private static final int REASON_LENGTH_MAX = 1_024;

  private static final Duration MERGE_RETRY_DELAY = Duration.ofSeconds(1);

  final seriatim.proto.v1.Task wire;
  final Outbox outbox;
  final long arrivedMs;

  /**
   * Deliveries with the same key never run at once. Each partition has an empty group of its own.
   */
  final Object orderKey;

  /** Only in a batch: the order keys of all its groups. */
  final Set<Object> batchKeys;

  /** The handler's thread while it runs. The lock of the handler pool guards it. */
  Thread thread;

  private final WorkerSettings settings;

  /** The messages whose handler has returned. */
  private volatile int doneMessages;

  private volatile boolean cancelled;

  /** Set it before {@link #cancel}. */
  volatile boolean isMessageCancelled;

  /** The last task whose handler has returned. */
  private Task returnedFrom;

  Delivery(seriatim.proto.v1.Task wire, WorkerSettings settings, Outbox outbox, long arrivedMs) {
    // A batch of one group acts as an ordinary task, so that logs and spans name the group.
    this.wire =
        wire.getPartsCount() == 1 ? wire.getParts(0).toBuilder().setId(wire.getId()).build() : wire;
    this.settings = settings;
    this.outbox = outbox;
    this.arrivedMs = arrivedMs;
    this.orderKey = keyOf(wire.getPartsCount() > 0 ? wire.getParts(0) : wire);
    this.batchKeys =
        settings.isBatch()
            ? parts().stream().map(Delivery::keyOf).collect(Collectors.toSet())
            : Set.of();
  }

  private static Object keyOf(seriatim.proto.v1.Task part) {
    return part.getGroup().isEmpty() ? Integer.valueOf(part.getPartition()) : part.getGroup();
  }

  /** Returns one task for each group. */
  List<seriatim.proto.v1.Task> parts() {
    return wire.getPartsCount() > 0 ? wire.getPartsList() : List.of(wire);
  }

  boolean isCancelled() {
    return cancelled;
  }

  /** Hold the lock of the handler pool. */
  void cancel() {
    cancelled = true;
    if (thread != null) {
      thread.interrupt();
    }
  }

  /** The node gives no reason for a loss, and its clock began a little before the arrival. */
  boolean hasReachedTimeLimit() {
    long limitMs = settings.open().getTaskTimeoutMs();
    return limitMs > 0 && Timing.nowMs() - arrivedMs >= limitMs * 9 / 10;
  }

  /** Begins a log line. */
  String describe() {
    return wire.getPartsCount() > 0
        ? "A batch of " + settings.describe() + ", with " + wire.getPartsCount() + " groups,"
        : "A task of " + settings.describe() + ", group " + wire.getGroup() + ",";
  }

  boolean isAhead() {
    return !settings.isBatch()
        && outbox.hasStatus()
        && wire.getMessagesCount() > settings.messagesPerTask();
  }

  TaskProgress progress() {
    return TaskProgress.newBuilder().setTask(wire.getId()).setDoneMessages(doneMessages).build();
  }

  /** If the call fails, the message is not to blame. So it is postponed, and gets no failure. */
  MergedState merge(StateMerge merge) {
    try {
      return settings.transport().merge(merge);
    } catch (SeriatimException error) {
      if (!cancelled) {
        settings.mergeLog().warn(() -> describe() + " is postponed: " + error.getMessage());
      }
      var postponement = new PostponeException(MERGE_RETRY_DELAY, error.getMessage());
      postponement.initCause(error);
      throw postponement;
    }
  }

  /** Gives the rest back. */
  TaskResult notStarted() {
    return result(TaskOutcome.TASK_OUTCOME_NOT_STARTED, doneMessages).build();
  }

  /**
   * Calls the handler until all messages are done, or one is not. It never throws. It returns the
   * last result, and gives those of earlier steps to {@code answerStep}.
   */
  TaskResult run(BooleanSupplier isStopping, Consumer<TaskResult> answerStep) {
    try {
      return callUntilDone(isStopping, answerStep);
    } catch (Throwable thrown) {
      // Memory has run out, or the handler's exception can't describe itself.
      return result(TaskOutcome.TASK_OUTCOME_FAILED, doneMessages)
          .setReason(thrown.getClass().getName())
          .build();
    }
  }

  private TaskResult callUntilDone(BooleanSupplier isStopping, Consumer<TaskResult> answerStep) {
    int count = wire.getMessagesCount();
    for (seriatim.proto.v1.Task part : wire.getPartsList()) {
      count += part.getMessagesCount();
    }
    int perCall = isAhead() ? settings.messagesPerTask() : count;
    long startNanos = perCall < count ? System.nanoTime() : 0;
    var chain = new StepChain(parts().get(0));
    while (!cancelled) {
      int size = Math.min(perCall, count - doneMessages);
      TaskResult result = call(new Task(this, settings, doneMessages, size, chain.state()));
      if (result.getOutcome() != TaskOutcome.TASK_OUTCOME_DONE || doneMessages + size == count) {
        return result;
      }
      doneMessages += size;
      if (wire.getCanPark()) {
        answerStep.accept(result);
        if (!chain.follow(result.getEffects())) {
          break;
        }
      }
      // An interrupt must not reach the next call.
      if (Thread.currentThread().isInterrupted()
          || isStopping.getAsBoolean()
          || System.nanoTime() - startNanos >= AHEAD_NANOS_MAX) {
        break;
      }
    }
    return notStarted();
  }

  private TaskResult call(Task task) {
    try {
      settings.telemetry().process(task, this::handle);
      if (returnedFrom != task) {
        throw new IllegalStateException(
            "the telemetry has skipped the handler, or hidden its error");
      }
      if (task.postponement != null) {
        return postponed(task, task.postponement);
      }
      Effects effects = task.checkedEffects();
      // Without steps, the node gets only the result of the last call.
      Checks.require(
          effects == null || !isAhead() || wire.getCanPark(),
          ErrorCode.INVALID_SUBSCRIPTION,
          "effects need a subscription with steps");
      TaskResult.Builder done = result(TaskOutcome.TASK_OUTCOME_DONE, 0);
      return effects == null ? done.build() : done.setEffects(effects).build();
    } catch (Throwable thrown) {
      return thrown(task, thrown);
    }
  }

  private void handle(Task task) throws Exception {
    // Only a step can park.
    if (wire.getCanPark()) {
      RunningStep.handle(settings.handler(), task);
    } else {
      settings.handler().handle(task);
    }
    if (settings.isBatch() && isInterruptedByProgram()) {
      throw new InterruptedException("the handler has returned after an interrupt");
    }
    if (task.postponement == null) {
      finishState(task);
    }
    returnedFrom = task;
  }

  /** The node knows nothing of such an interrupt, so it would take the batch as done. */
  private boolean isInterruptedByProgram() {
    return !cancelled && (Thread.currentThread().isInterrupted() || settings.isExecutorShutDown());
  }

  /** Only a cancellation may end the wait for a merge, and no interrupt that the handler left. */
  private void finishState(Task task) {
    boolean wasInterrupted = Thread.interrupted();
    try {
      if (cancelled) {
        Thread.currentThread().interrupt();
      }
      task.finishState();
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private TaskResult thrown(Task task, Throwable thrown) {
    Throwable cause = Causes.find(thrown, Delivery::isSignal).orElse(thrown);
    if (cause instanceof PostponeException postponement) {
      return postponed(task, postponement);
    }
    if (!cancelled && (isSignal(cause) || isLogged(wire.getAttempt()))) {
      LogLines.write(
          Level.WARNING, describe() + " has failed at attempt " + task.attempt(), thrown);
    }
    if (cause instanceof UnreadableStateException) {
      TaskOutcome outcome =
          wire.getCanPark() ? TaskOutcome.TASK_OUTCOME_PARKED : TaskOutcome.TASK_OUTCOME_REJECTED;
      return notDone(task, outcome, cause.getMessage()).build();
    }
    TaskOutcome outcome =
        cause instanceof RejectException
            ? TaskOutcome.TASK_OUTCOME_REJECTED
            : TaskOutcome.TASK_OUTCOME_FAILED;
    return notDone(task, outcome, cause.toString()).build();
  }

  /** True for the first five attempts, and then each power of two. So an hour gives ten lines. */
  static boolean isLogged(int attempt) {
    return attempt <= 5 || Integer.bitCount(attempt) == 1;
  }

  private static boolean isSignal(Throwable thrown) {
    return thrown instanceof RejectException
        || thrown instanceof PostponeException
        || thrown instanceof UnreadableStateException;
  }

  private TaskResult postponed(Task task, PostponeException postponement) {
    Duration delay = postponement.delay();
    int delayMs = delay.isNegative() ? 1 : (int) Math.max(1, delay.toMillis());
    return notDone(task, TaskOutcome.TASK_OUTCOME_POSTPONED, postponement.getMessage())
        .setPostponeMs(delayMs)
        .setPostponesWhole(postponement.isWhole())
        .setKeepsFailures(postponement.keepsFailures())
        .build();
  }

  private TaskResult.Builder notDone(Task task, TaskOutcome outcome, String why) {
    String reason = Objects.toString(why, "");
    int done = settings.isBatch() ? 0 : doneMessages + Math.min(task.doneMessages, task.size - 1);
    return result(outcome, done)
        .setReason(reason.substring(0, Math.min(reason.length(), REASON_LENGTH_MAX)));
  }

  private TaskResult.Builder result(TaskOutcome outcome, int done) {
    return TaskResult.newBuilder().setTask(wire.getId()).setOutcome(outcome).setDoneMessages(done);
  }
}
