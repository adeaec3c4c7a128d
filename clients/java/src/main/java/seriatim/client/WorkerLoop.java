package seriatim.client;

import io.grpc.Channel;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import seriatim.client.internal.LogLines;
import seriatim.proto.v1.WorkOpen;

/** The thread of a worker. It opens one stream after the other, until a stop or a lasting error. */
final class WorkerLoop implements Runnable {
  /** After a stream that has lasted this long, the back-off begins again. */
  private static final long HEALTHY_MS = 1_000;

  final CompletableFuture<Void> ended = new CompletableFuture<>();

  final HandlerPool handlers;
  private final Connections connections;
  private final WorkOpen open;
  private final WorkerState state;
  private final String name;
  private final UUID workerId = UUID.randomUUID();
  private final Log log = new Log();
  private long streamNumber;
  private int endpointIndex;
  private int failures;

  /** Whether a node has accepted the newest stream. */
  private boolean accepted;

  /** The code of the last warning. A worker logs changes, and not each attempt. */
  private String loggedCode = "";

  WorkerLoop(Connections connections, WorkerSettings settings, WorkerState state) {
    this.connections = connections;
    this.open = settings.open();
    this.name = settings.describe();
    this.state = state;
    this.handlers = new HandlerPool(settings, state::isStopping);
    this.endpointIndex = connections.endpoints.nextStart();
  }

  @Override
  public void run() {
    try {
      while (!state.isStopping()) {
        attempt();
      }
      state.throwIfAbandoned();
      Checks.require(
          !handlers.hasMetSteps,
          ErrorCode.INVALID_SUBSCRIPTION,
          "a subscription with steps can't be handled in batches, so use start");
      ended.complete(null);
    } catch (InterruptedException | RuntimeException | Error error) {
      LogLines.write(Level.ERROR, "The worker of " + name + " has ended", error);
      ended.completeExceptionally(error);
    } finally {
      handlers.close();
      state.ended();
    }
  }

  /** Returns when the nodes know that the workers have not crashed. It waits for no handler. */
  static void abandonAll(List<WorkerLoop> loops) {
    loops.forEach(loop -> loop.state.abandon("the client is closed"));
    var all =
        CompletableFuture.allOf(
            loops.stream().map(loop -> loop.ended).toArray(CompletableFuture<?>[]::new));
    if (!all.isDone()) {
      Future<?> limit = Threads.after(WorkStream.LEAVE_MS_MAX, () -> all.complete(null));
      all.exceptionally(error -> null).join();
      limit.cancel(false);
    }
  }

  private void attempt() throws InterruptedException {
    long startMs = Timing.nowMs();
    accepted = false;
    try {
      serve(connections.open(endpointIndex));
    } catch (SeriatimException error) {
      // The token of a stream that has worked may have been replaced since.
      boolean mayHaveNewToken = accepted && error.is(ErrorCode.UNAUTHENTICATED);
      if (!error.isRetryable() && !error.is(ErrorCode.INTERNAL) && !mayHaveNewToken) {
        throw error;
      }
      if (accepted || !error.code.equals(loggedCode)) {
        loggedCode = error.code;
        log.warn(() -> "A stream of " + name + " has ended: " + error.getMessage());
      }
      if (accepted && Timing.nowMs() - startMs >= HEALTHY_MS) {
        failures = 0;
      }
      long endMs = Timing.nowMs() + Timing.pauseMs(failures++, error);
      while (!state.isStopping() && Timing.nowMs() < endMs) {
        state.pause(endMs - Timing.nowMs());
      }
    }
  }

  private void serve(Link link) throws InterruptedException {
    endpointIndex = link.index + 1;
    try {
      Channel channel = connections.forStream(link, WorkStream.SILENCE_MS_MAX);
      if (state.isStopping()) {
        return;
      }
      var stream = new WorkStream(channel, handlers, state);
      try {
        stream.serve(
            open,
            workerId + "/" + ++streamNumber,
            () -> connections.silence.isSilent(link.endpoint));
      } finally {
        accepted = stream.wasAccepted();
      }
    } catch (SeriatimException error) {
      connections.failed(link, error);
      throw error;
    } finally {
      link.channel.shutdownNow();
    }
  }
}
