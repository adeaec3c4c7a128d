package seriatim.client;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import seriatim.client.internal.Transport;
import seriatim.proto.v1.WorkOpen;

/**
 * What a worker was built with.
 *
 * @param open the first request of each stream
 * @param executor runs the handlers; null for the worker's own threads
 * @param stuckAfterMs how long a cancelled handler may run without a warning
 * @param transport merges states
 * @param mergeLog gets the failures of those calls
 */
record WorkerSettings(
    WorkOpen open,
    Worker.Handler handler,
    Executor executor,
    Telemetry telemetry,
    long stuckAfterMs,
    Transport transport,
    Log mergeLog) {
  private static final long START_WAIT_MS_MAX = 1_000;

  /** Names the subscription in a log line. */
  String describe() {
    return open.getTopic() + "/" + open.getSubscription();
  }

  int concurrency() {
    return Math.max(1, open.getConcurrency());
  }

  boolean isBatch() {
    return open.getBatch() > 0;
  }

  boolean isExecutorShutDown() {
    return executor instanceof ExecutorService service && service.isShutdown();
  }

  int messagesPerTask() {
    return Math.max(1, open.getMessagesPerTask());
  }

  /** Returns how long a task may wait for its start before the worker gives it back. */
  long startWaitMs() {
    int timeoutMs = open.getTaskTimeoutMs();
    return timeoutMs == 0 ? START_WAIT_MS_MAX : Math.min(START_WAIT_MS_MAX, timeoutMs / 2);
  }
}
