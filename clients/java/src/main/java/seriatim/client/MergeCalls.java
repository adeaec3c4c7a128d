package seriatim.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import seriatim.client.internal.Transport;
import seriatim.proto.v1.MergeStatesRequest;
import seriatim.proto.v1.MergedState;
import seriatim.proto.v1.StateMerge;
import seriatim.proto.v1.SubscriptionsGrpc;

/** Makes one call of MergeStates at a time. The merges that wait meanwhile share the next one. */
final class MergeCalls {
  private static final int MERGES_MAX = 256;
  private static final int REQUEST_BYTES_MAX = 512 << 10;

  private record Waiting(StateMerge merge, CompletableFuture<MergedState> result) {}

  private final Transport transport;

  /** Each entry has a thread that waits for it. */
  private final Queue<Waiting> queue = new ArrayDeque<>();

  private boolean isSending;

  MergeCalls(Transport transport) {
    this.transport = transport;
  }

  /** Waits for the node's result, or for an interrupt. */
  MergedState merge(StateMerge merge) {
    var waiting = new Waiting(merge, new CompletableFuture<>());
    add(waiting);
    try {
      return waiting.result.get();
    } catch (InterruptedException interrupted) {
      remove(waiting);
      Thread.currentThread().interrupt();
      throw WireErrors.interrupted(false);
    } catch (ExecutionException failed) {
      var error = SeriatimException.from(failed.getCause());
      String problem =
          error.is(ErrorCode.UNSUPPORTED)
              ? "the node lacks the call MergeStates; upgrade the nodes first"
              : error.detail;
      throw new SeriatimException(
          error.code, "the state's unknown fields can't be kept: " + problem, false, error);
    }
  }

  private synchronized void add(Waiting waiting) {
    if (!isSending) {
      Threads.POOL.execute(this::sendAll);
      isSending = true;
    }
    queue.add(waiting);
  }

  private synchronized void remove(Waiting waiting) {
    queue.remove(waiting);
  }

  private synchronized List<Waiting> nextBatch() {
    var batch = new ArrayList<Waiting>();
    int bytes = 0;
    while (!queue.isEmpty() && batch.size() < MERGES_MAX) {
      bytes += queue.element().merge.getSerializedSize();
      if (bytes > REQUEST_BYTES_MAX && !batch.isEmpty()) {
        break;
      }
      batch.add(queue.remove());
    }
    isSending = !batch.isEmpty();
    return batch;
  }

  private void sendAll() {
    for (List<Waiting> batch = nextBatch(); !batch.isEmpty(); batch = nextBatch()) {
      try {
        send(batch);
      } catch (RuntimeException | Error error) {
        batch.forEach(waiting -> waiting.result.completeExceptionally(error));
      }
    }
  }

  private void send(List<Waiting> batch) {
    var request = MergeStatesRequest.newBuilder();
    batch.forEach(waiting -> request.addMerges(waiting.merge));
    var response = transport.call(SubscriptionsGrpc.getMergeStatesMethod(), request.build(), true);
    for (int at = 0; at < batch.size(); at++) {
      batch.get(at).result.complete(response.getResults(at));
    }
  }
}
