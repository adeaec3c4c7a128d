package seriatim.client;

import static java.lang.System.Logger.Level.WARNING;
import static seriatim.client.Connections.*;
import static seriatim.proto.v1.TaskOutcome.*;
import io.grpc.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.BooleanSupplier;
import seriatim.proto.v1.*;

/** Runs a handler for the tasks of a subscription, and reconnects by itself. */
public final class Worker implements AutoCloseable {
  private static final long SILENCE_MS_MAX = 5_000;

  private final Object lock = new Object();
  private final WorkOpen open;
  private final Handler handler;
  private final ExecutorService pool = Completions.daemonPool();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  /** The order keys of the running tasks. It includes the handlers of ended streams. */
  private final Set<Object> running = new HashSet<>();
  private final UUID workerId = UUID.randomUUID();
  private long streamNumber;
  private Stream stream;
  private volatile boolean stopping;
  private long stopByMs = Long.MAX_VALUE;
  private int failures;

  /** Handles tasks of different groups on several threads at once. */
  public interface Handler {
    /** Returns when done. An exception fails the task, and {@link RejectException} rejects it. */
    void handle(Task task) throws Exception;
  }

  private Worker(Connections connections, WorkOpen open, Handler handler) {
    this.open = open;
    this.handler = Objects.requireNonNull(handler);
    new Thread(() -> run(connections), "seriatim-worker").start();
  }

  /** Begins a graceful stop, and returns at once. After the limit, it cancels the handlers. */
  public void stop(Duration limit) {
    synchronized (lock) {
      stopByMs = Math.min(stopByMs, nowMs() + (limit.isZero() ? 0 : SeriatimClient.millis(limit)));
      if (stream != null && !stopping) stream.call.sendMessage(WorkRequest.newBuilder().setStop(true).build());
      stopping = true;
      lock.notifyAll();
    }
  }

  /** Gives a future of the worker's end. It fails if a new stream can't fix an error. */
  public CompletableFuture<Void> ended() { return ended.copy(); }

  /** Stops within 30 s, and waits for the end. Throws the error that ended the worker, if any. */
  @Override public void close() {
    stop(Duration.ofMillis(TIMEOUT_MS));
    Throwable error = ended.handle((none, thrown) -> thrown).join();
    if (error != null) throw SeriatimException.from(error);
  }

  private void run(Connections connections) {
    try {
      for (int index = 0; !stopping; index++) serve(connections, connections.open(index));
      ended.complete(null);
    } catch (InterruptedException | RuntimeException | Error error) {
      LOG.log(System.Logger.Level.ERROR, "The worker has ended: " + error);
      ended.completeExceptionally(error);
    }
    pool.shutdown();
  }

  /** Serves one stream, and the pause after it. */
  private void serve(Connections connections, ManagedChannel channel) throws InterruptedException {
    try {
      String endpoint = connections.endpointOf(channel);
      var next = new Stream();
      var stub = connections.silence.watch(endpoint, () -> connections.stub(channel, SILENCE_MS_MAX));
      next.serve(stub.getChannel(), () -> connections.silence.isSilent(endpoint));
      channel.shutdownNow();
    } catch (StatusRuntimeException | SeriatimException thrown) {
      channel.shutdownNow();
      var error = SeriatimException.from(thrown);
      if (!error.isRetryable() && !error.code.equals("INTERNAL")) throw error;
      LOG.log(WARNING, "A stream of {0} has ended: {1}", open.getSubscription(), error.getMessage());
      synchronized (lock) {
        if (!stopping) lock.wait(pauseMs(failures++, error));
      }
    }
  }

  private void start(List<Task> waiting) {
    for (var tasks = waiting.iterator(); tasks.hasNext() && running.size() < Math.max(1, open.getConcurrency()); ) {
      Task task = tasks.next();
      if (!running.add(task.orderKey())) continue;
      tasks.remove();
      pool.execute(() -> handle(task));
    }
  }

  private void handle(Task task) {
    var result = TaskResult.newBuilder().setOutcome(TASK_OUTCOME_FAILED);
    try {
      synchronized (lock) { task.thread = Thread.currentThread(); }
      if (task.cancelled) return;
      handler.handle(task);
      if (task.postponeMs == 0) result.setEffects(task.checkedEffects()).setOutcome(TASK_OUTCOME_DONE);
      else result.setOutcome(TASK_OUTCOME_POSTPONED).setPostponeMs(task.postponeMs).setReason(task.reason);
    } catch (Throwable thrown) {
      Throwable cause = thrown;
      while (cause instanceof CompletionException || cause instanceof ExecutionException) cause = cause.getCause();
      if (cause instanceof RejectException) result.setOutcome(TASK_OUTCOME_REJECTED);
      result.setReason("%.1024s".formatted(thrown)); // The node keeps no more.
      if (!task.cancelled) LOG.log(WARNING, "A task of the group " + task.group() + " has failed", thrown);
    } finally {
      result.setDoneMessages(Math.min(task.doneMessages, task.messages().size() - 1));
      synchronized (lock) {
        task.thread = null;
        running.remove(task.orderKey());
        if (stream != null) stream.answer(task, result);
        if (stream != null) start(stream.waiting);
      }
    }
  }

  /** One call of Work. The worker's lock guards its state. */
  private final class Stream extends ClientCall.Listener<WorkResponse> {
    private ClientCall<WorkRequest, WorkResponse> call;
    private final Map<Long, Task> unanswered = new HashMap<>();
    private final List<Task> waiting = new ArrayList<>();
    private long silentAtMs = nowMs() + SILENCE_MS_MAX;
    private long lateAtMs = nowMs() + SilenceCheck.HEARTBEAT_LATE_MS;
    private StatusRuntimeException end;

    /** Waits for the end of the stream, and throws unless that is a graceful stop. */
    void serve(Channel channel, BooleanSupplier isNodeSilent) throws InterruptedException {
      synchronized (lock) {
        if (stopping) return;
        call = channel.newCall(WorkersGrpc.getWorkMethod(), CallOptions.DEFAULT);
        var headers = new Metadata();
        // With this, the nodes end the worker's earlier streams, and free their groups.
        headers.put(key("seriatim-worker-stream"), workerId + "/" + ++streamNumber);
        call.start(this, headers);
        call.sendMessage(WorkRequest.newBuilder().setOpen(open).build());
        call.request(1);
        stream = this;
        for (long left; end == null && (left = Math.min(silentAtMs, stopByMs) - nowMs()) > 0; ) {
          if (nowMs() >= lateAtMs && isNodeSilent.getAsBoolean()) break;
          lock.wait(Math.min(left, Math.max(SilenceCheck.LOOK_MS, lateAtMs - nowMs())));
        }
        stream = null;
        unanswered.values().forEach(Task::cancel);
        SeriatimException.require(end != null, "DEADLINE", stopping ? "the stop timed out" : "the node is silent");
        if (!stopping || !end.getStatus().isOk()) throw end;
      }
    }

    /** Ignores a task of another stream, whose id might mean another task on this one. */
    void answer(Task task, TaskResult.Builder result) {
      if (!unanswered.remove(task.wire.getId(), task)) return;
      call.sendMessage(WorkRequest.newBuilder().addResults(result.setTask(task.wire.getId())).build());
    }

    @Override public void onMessage(WorkResponse response) {
      synchronized (lock) {
        if (stream != this) return;
        if (silentAtMs > nowMs() + SILENCE_MS_MAX) lock.notifyAll(); // An extra wait ends early.
        silentAtMs = nowMs() + SILENCE_MS_MAX + response.getExtraWaitMs();
        lateAtMs = nowMs() + SilenceCheck.HEARTBEAT_LATE_MS + response.getExtraWaitMs();
        failures = 0;
        if (response.getSerializedSize() == 0) call.sendMessage(WorkRequest.getDefaultInstance());
        response.getTasksList().forEach(t -> waiting.add(unanswered.computeIfAbsent(t.getId(), id -> new Task(t))));
        response.getLostTasksList().stream().map(unanswered::get).filter(Objects::nonNull).forEach(task -> {
          task.cancel();
          if (waiting.remove(task)) answer(task, TaskResult.newBuilder().setOutcome(TASK_OUTCOME_FAILED));
        });
        start(waiting);
        call.request(1);
      }
    }

    @Override public void onClose(Status status, Metadata trailers) {
      synchronized (lock) {
        end = status.asRuntimeException(trailers);
        if (stream == this) lock.notifyAll();
      }
    }
  }

  /** The settings of a worker. */
  public static final class Builder {
    private final Connections connections;
    private final WorkOpen.Builder open = WorkOpen.newBuilder().setAnswersHeartbeats(true);

    Builder(Connections connections, String topic, String subscription) {
      this.connections = connections;
      open.setTopic(topic).setSubscription(subscription);
    }

    /** Sets how many handlers run at once, 1 to 1,024. The default is 1. */
    public Builder concurrency(int count) { open.setConcurrency(count); return this; }

    /** Sets how many messages a task has at most, 1 to 1,024. The default is 1. */
    public Builder messagesPerTask(int count) { open.setMessagesPerTask(count); return this; }

    /** Sets the time after which a task fails and is cancelled. The default is no limit. */
    public Builder taskTimeout(Duration time) { open.setTaskTimeoutMs(SeriatimClient.millis(time)); return this; }

    /** Starts the worker. Its thread keeps the JVM alive, unless the caller is a daemon thread. */
    public Worker start(Handler handler) { return new Worker(connections, open.build(), handler); }
  }
}
