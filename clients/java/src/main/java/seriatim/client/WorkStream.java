package seriatim.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import seriatim.proto.v1.WorkOpen;
import seriatim.proto.v1.WorkRequest;
import seriatim.proto.v1.WorkResponse;
import seriatim.proto.v1.WorkersGrpc;

/** One call of Work. It passes tasks to the handlers, and watches whether the node is alive. */
final class WorkStream extends ClientCall.Listener<WorkResponse> {
  static final long SILENCE_MS_MAX = 5_000;

  /** A worker that gives up its tasks waits this long for the node to end the stream. */
  static final long LEAVE_MS_MAX = 1_000;

  private final ClientCall<WorkRequest, WorkResponse> call;
  private final HandlerPool handlers;
  private final WorkerState state;
  private final Outbox outbox;
  private final CountDownLatch closed = new CountDownLatch(1);

  /** The time of the last response, plus the extra wait that it has announced. */
  private volatile long heardMs = Timing.nowMs();

  private volatile boolean accepted;
  private volatile StatusRuntimeException end;
  private boolean left;
  private boolean hasSeenStop;

  WorkStream(Channel channel, HandlerPool handlers, WorkerState state) {
    this.call = channel.newCall(WorkersGrpc.getWorkMethod(), CallOptions.DEFAULT);
    this.handlers = handlers;
    this.state = state;
    this.outbox = handlers.beginStream(call::sendMessage);
  }

  /** Tells whether the node has sent any response. */
  boolean wasAccepted() {
    return accepted;
  }

  /** Blocks until the end of the stream, and throws unless a stop has ended it. */
  void serve(WorkOpen open, String name, BooleanSupplier isNodeSilent) throws InterruptedException {
    var headers = new Metadata();
    // With this, the nodes end the worker's earlier streams, and free their groups.
    headers.put(Headers.WORKER_STREAM, name);
    headers.put(Headers.WORKER_SLOTS, Integer.toString(outbox.toldSlots()));
    try {
      call.start(this, headers);
      call.sendMessage(WorkRequest.newBuilder().setOpen(open).build());
      call.request(1);
      watch(isNodeSilent);
    } finally {
      handlers.endStream();
      leave();
    }
    if (end == null) {
      // The node's answer shows that the stop has arrived. A cancel could overtake the stop.
      outbox.end(call::halfClose);
      closed.await(LEAVE_MS_MAX, TimeUnit.MILLISECONDS);
    } else if (!state.isStopping() || !end.getStatus().isOk()) {
      throw WireErrors.ofCall(end);
    }
  }

  @Override
  public void onMessage(WorkResponse response) {
    heardMs = Timing.nowMs() + response.getExtraWaitMs();
    if (response.hasStatus()) {
      outbox.statusReceived(response.getStatus().getGivesStepsAhead());
    }
    if (response.hasStatus() || !accepted) {
      report(response.getStatus().getMissingPartitionsList());
    }
    accepted = true;
    if (response.hasStatus() || response.getSerializedSize() == 0) {
      handlers.answerHeartbeat(outbox);
      outbox.flush();
    }
    handlers.accept(outbox, response);
    if (response.getLostTasksCount() > 0) {
      outbox.flush();
    }
    call.request(1);
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    end = status.asRuntimeException(trailers);
    closed.countDown();
    state.wake();
  }

  private void watch(BooleanSupplier isNodeSilent) throws InterruptedException {
    while (end == null && !state.isStopOverdue()) {
      long quietMs = Timing.nowMs() - heardMs;
      Checks.require(
          quietMs < SilenceCheck.HEARTBEAT_LATE_MS
              || quietMs < SILENCE_MS_MAX && !isNodeSilent.getAsBoolean(),
          ErrorCode.PEER_UNREACHABLE,
          "the node is silent");
      if (handlers.hasMetSteps && !state.isStopping()) {
        state.stop(SILENCE_MS_MAX);
      }
      if (handlers.isExecutorShutDown() && !state.isStopping()) {
        state.abandon("the worker's executor is shut down");
      }
      announceStop();
      handlers.tick();
      outbox.flush();
      state.pause(SilenceCheck.LOOK_MS);
    }
    announceStop();
  }

  /**
   * After a stop, the node blames no message for the end of the stream. But if a handler's {@code
   * System.exit} has run the hook that stops the worker, that must count as a crash.
   */
  private void announceStop() {
    if (hasSeenStop || !state.isStopping()) {
      return;
    }
    hasSeenStop = true;
    if (handlers.isAnyExiting()) {
      state.stop(0);
    } else {
      outbox.stop();
    }
  }

  private synchronized void report(List<Integer> missingPartitions) {
    if (!left) {
      state.connected(missingPartitions);
    }
  }

  private synchronized void leave() {
    left = true;
    state.disconnected();
  }
}
