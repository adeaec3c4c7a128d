package seriatim.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import seriatim.proto.v1.AwaitRepliesRequest;
import seriatim.proto.v1.AwaitRepliesResponse;
import seriatim.proto.v1.CallAnswer;
import seriatim.proto.v1.SubscriptionsGrpc;

/**
 * Asks for the replies of one subscription. A request takes a stream until the node has answered
 * each of its receipts. With many open streams, the line gathers more receipts for each new one.
 */
final class ReplyLine {
  private static final int RECEIPTS_MAX = 1_024;
  private static final int FREE_STREAMS_MAX = 16;
  private static final long REQUEST_MS_MAX = 60_000;

  /** The streams of a crowded line end early, so that their waits can join others. */
  private static final long CROWDED_REQUEST_MS_MAX = 5_000;

  /** Somebody may have deleted the subscription after this time. */
  private static final long CHECK_LIFE_MS = 600_000;

  private final StreamLinks links;
  private final String topic;
  private final String subscription;
  private final Queue<ReplyWait<?>> queued = new ArrayDeque<>();
  private volatile long checkedUntilMs;
  private boolean flushScheduled;
  private int streams;
  private int failures;

  ReplyLine(StreamLinks links, String topic, String subscription) {
    this.links = links;
    this.topic = topic;
    this.subscription = subscription;
  }

  /** For a request without receipts, the node checks the right and the subscription. */
  void check(long timeoutMs) {
    if (Timing.nowMs() < checkedUntilMs) {
      return;
    }
    try {
      links.connections.call(
          true,
          timeoutMs,
          channel ->
              SubscriptionsGrpc.newBlockingStub(channel)
                  .awaitReplies(newRequest().build())
                  .hasNext());
    } catch (SeriatimException error) {
      throw error.withUnknown(false);
    }
    checkedUntilMs = Timing.nowMs() + CHECK_LIFE_MS;
  }

  synchronized void add(ReplyWait<?> wait) {
    queued.add(wait);
    if (flushScheduled) {
      return;
    }
    flushScheduled = true;
    if (streams < FREE_STREAMS_MAX) {
      Threads.POOL.execute(this::flush);
    } else {
      Threads.after(streams - FREE_STREAMS_MAX + 1L, this::flush);
    }
  }

  private synchronized void flush() {
    flushScheduled = false;
    queued.removeIf(wait -> wait.future.isDone());
    while (!queued.isEmpty()) {
      var waits = new ArrayList<ReplyWait<?>>();
      while (waits.size() < RECEIPTS_MAX && !queued.isEmpty()) {
        waits.add(queued.remove());
      }
      new Request(waits)
          .start(streams++ < FREE_STREAMS_MAX ? REQUEST_MS_MAX : CROWDED_REQUEST_MS_MAX);
    }
  }

  private AwaitRepliesRequest.Builder newRequest() {
    return AwaitRepliesRequest.newBuilder().setTopic(topic).setName(subscription);
  }

  private void obstructed(List<ReplyWait<?>> waits, SeriatimException error) {
    boolean isFinal = !error.isRetryable();
    boolean isOfMessage =
        error.is(ErrorCode.GROUP_BLOCKED)
            || error.is(ErrorCode.NO_REPLY)
            || error.is(ErrorCode.CANCELLED);
    if (isFinal && !isOfMessage) {
      checkedUntilMs = 0;
    }
    var again = new ArrayList<ReplyWait<?>>();
    for (ReplyWait<?> wait : waits) {
      if (isFinal && !error.mayPassWithNewToken(wait.obstacle)) {
        wait.fail(error);
        continue;
      }
      wait.obstacle = error;
      if (wait.leftMs() > 0) {
        again.add(wait);
      } else {
        wait.expire();
      }
    }
    if (!again.isEmpty()) {
      Threads.after(pauseMs(error), () -> again.forEach(this::add));
    }
  }

  private synchronized long pauseMs(SeriatimException error) {
    return Timing.pauseMs(error.is(ErrorCode.DEADLINE) ? 0 : failures, error);
  }

  private synchronized void streamEnded(boolean failed) {
    streams--;
    failures = failed ? failures + 1 : 0;
  }

  /** One stream, with the waits that it has not answered yet. */
  private final class Request implements ResponseStream.Observer<AwaitRepliesResponse> {
    private final Map<Integer, ReplyWait<?>> unanswered = new LinkedHashMap<>();
    private final ResponseStream<AwaitRepliesResponse> stream = new ResponseStream<>(links, this);
    private boolean failed;

    Request(List<ReplyWait<?>> waits) {
      waits.forEach(wait -> unanswered.put(unanswered.size(), wait));
    }

    /**
     * The node explains a missing reply only when a request ends, so it ends at the first deadline.
     */
    void start(long timeoutMsMax) {
      AwaitRepliesRequest.Builder request = newRequest();
      long timeoutMs = timeoutMsMax;
      for (ReplyWait<?> wait : unanswered.values()) {
        CallReceipt receipt = wait.receipt;
        request
            .addReceiptsBuilder()
            .setGroup(receipt.group())
            .setPartition(receipt.partition())
            .setOffset(receipt.offset())
            .setSequence(receipt.sequence())
            .setRouteEpoch(receipt.routeEpoch());
        timeoutMs = Math.min(timeoutMs, wait.leftMs());
      }
      stream.start(
          SubscriptionsGrpc.getAwaitRepliesMethod(),
          request.setTimeoutMs((int) Math.max(1, timeoutMs)).build());
    }

    @Override
    public void onResponse(AwaitRepliesResponse response) {
      for (int i = 0; i < response.getPlacesCount(); i++) {
        ReplyWait<?> wait = unanswered.remove(response.getPlaces(i));
        if (wait != null) {
          answer(wait, response.getAnswers(i));
        }
      }
      stream.requestNext();
    }

    @Override
    public void onEnd(SeriatimException error) {
      streamEnded(failed || error != null);
      if (unanswered.isEmpty()) {
        return;
      }
      obstructed(
          List.copyOf(unanswered.values()),
          error != null
              ? error
              : new SeriatimException(
                  ErrorCode.PEER_UNREACHABLE, "the node ended the wait without an answer"));
    }

    private void answer(ReplyWait<?> wait, CallAnswer answer) {
      if (answer.getRefused()) {
        wait.refuse(answer.getReply());
        return;
      }
      if (answer.getCode().isEmpty()) {
        wait.succeed(answer.getReply());
        return;
      }
      var error = new SeriatimException(answer.getCode(), answer.getMessage(), true, null);
      error.fromNode = true;
      error.reason = answer.getReason().isEmpty() ? null : answer.getReason();
      error.stepOutcome = StepOutcome.fromWire(answer.getStepOutcome());
      if (error.isRetryable() && !error.is(ErrorCode.DEADLINE)) {
        failed = true;
        stream.leaveAfter(error);
      }
      obstructed(List.of(wait), error);
    }
  }
}
